package io.github.sessnode.internal.cluster;

import io.github.sessnode.SessnodeException;
import io.github.sessnode.internal.codec.Reply;
import java.util.concurrent.locks.LockSupport;

/** Takes the result of a call, once. */
interface Outcome {
    /** The failure is null after a success. */
    void set(Reply reply, SessnodeException failure);

    /** Wakes the thread that created it. Unlike a future, it wraps no exception, so an unknown session id costs no stack trace. */
    final class Blocking implements Outcome {
        private final Thread waiter = Thread.currentThread();
        private Reply reply;
        private SessnodeException failure;
        private volatile boolean isSet;

        @Override
        public void set(Reply result, SessnodeException error) {
            reply = result;
            failure = error;
            isSet = true;
            LockSupport.unpark(waiter);
        }

        /** Waits for the result; false if the thread is interrupted first. */
        boolean await() {
            while (!isSet && !waiter.isInterrupted()) {
                LockSupport.park(this);
            }
            return isSet;
        }

        Reply get() {
            if (failure != null) {
                failure.fillInStackTrace(); // the caller's, in place of the I/O thread's
                throw failure;
            }
            return reply;
        }
    }
}
