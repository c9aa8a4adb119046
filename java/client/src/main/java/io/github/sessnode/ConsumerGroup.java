package io.github.sessnode;

import io.github.sessnode.internal.codec.Consume;
import io.github.sessnode.internal.codec.Ids;
import java.time.Duration;
import java.util.Objects;

/**
 * The settings of a consumer group and of one of its consumers; see {@link SessnodeClient#subscribe}. It is immutable. Kinds, contents
 * and retention belong to the group: the consumer that subscribed last sets them for the events that follow. An invalid setting causes
 * an {@link IllegalArgumentException}.
 */
public final class ConsumerGroup {
    private static final int THREADS_MAX = 256;

    private final String name;
    private final int kinds; // a bit for each; 0: all
    private final boolean contents;
    private final Duration retention;
    private final Duration timeout;
    private final int threads;

    private ConsumerGroup(String name, int kinds, boolean contents, Duration retention, Duration timeout, int threads) {
        this.name = name;
        this.kinds = kinds;
        this.contents = contents;
        this.retention = retention;
        this.timeout = timeout;
        this.threads = threads;
    }

    /** Returns a group with default settings. Consumers with the same application and name share the events. */
    public static ConsumerGroup named(String name) {
        if (!name.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new IllegalArgumentException("the group name \"" + Ids.printable(name)
                    + "\" is invalid; use 1 to 64 letters, digits, dots, underscores and hyphens");
        }
        return new ConsumerGroup(name, 0, false, Duration.ofHours(24), Duration.ofSeconds(30), 4);
    }

    /** Selects the events. The default is all kinds. */
    public ConsumerGroup withKinds(SessionEvent.Kind first, SessionEvent.Kind... more) {
        int bits = Consume.bitOf(first);
        for (SessionEvent.Kind kind : more) {
            bits |= Consume.bitOf(kind);
        }
        return new ConsumerGroup(name, bits, contents, retention, timeout, threads);
    }

    /** Adds the session's last attributes to the events that end it. */
    public ConsumerGroup withContents() {
        return new ConsumerGroup(name, kinds, true, retention, timeout, threads);
    }

    /** Sets how long an event waits for a handler to succeed, from a second to 30 days. The default is 24 hours. */
    public ConsumerGroup withRetention(Duration time) {
        return new ConsumerGroup(name, kinds, contents, check("retention", time, Duration.ofDays(30), "30 days"), timeout, threads);
    }

    /** Sets how long this consumer has for an event before the group gets it again, from a second to an hour. The default is 30 s. */
    public ConsumerGroup withTimeout(Duration time) {
        return new ConsumerGroup(name, kinds, contents, retention, check("timeout", time, Duration.ofHours(1), "an hour"), threads);
    }

    /** Sets how many calls of the handler run at once, from 1 to 256. The default is 4. */
    public ConsumerGroup withThreads(int count) {
        if (count < 1 || count > THREADS_MAX) {
            throw new IllegalArgumentException("the consumer has " + count + " threads; use 1 to " + THREADS_MAX);
        }
        return new ConsumerGroup(name, kinds, contents, retention, timeout, count);
    }

    Consume.Group toGroup(long sinceMillis) {
        return new Consume.Group(name, kinds, contents, retention, sinceMillis);
    }

    Duration timeout() {
        return timeout;
    }

    int threads() {
        return threads;
    }

    private static Duration check(String what, Duration time, Duration max, String maxText) {
        if (Objects.requireNonNull(time, what).compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(max) > 0) {
            throw new IllegalArgumentException("the group's " + what + " is " + time + "; use a second to " + maxText);
        }
        return time;
    }
}
