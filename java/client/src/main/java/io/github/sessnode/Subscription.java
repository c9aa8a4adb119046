package io.github.sessnode;

import java.time.Duration;

/** One consumer of a group; see {@link SessnodeClient#subscribe}. Only this library implements it. */
public interface Subscription extends AutoCloseable {
    /**
     * Waits until the group is registered in every slot, so that it gets the events of all that happens afterwards. After an exception
     * the subscription keeps trying, unless it is closed.
     *
     * @throws UnavailableException if that has not happened within the timeout; the message has the cause
     * @throws SessnodeException if the cluster refuses the group, for example because the application has too many
     */
    void awaitRegistered(Duration timeout);

    /**
     * Stops taking events, waits for running handlers, and sends the last acknowledgements, for up to 5 s each. Handlers that take longer
     * are interrupted. A handler that calls it does not wait. The group remains and collects events.
     */
    @Override
    void close();
}
