package io.github.sessnode.internal.attributes;

import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Keeps a second request from using an object while the only one that had it serializes it. That serialization runs on the request's own
 * thread, which could never give up waiting for a lock that the second request takes.
 */
final class Handover {
    /** The waiting thread may hold a lock that the serialization needs, so it goes on after this time. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(1);

    private final ReentrantLock lock = new ReentrantLock();

    /** Returns the result of the work, or null without running it if the object is shared. */
    <T> T runUnless(BooleanSupplier isShared, Supplier<T> work) {
        if (!lock.tryLock()) {
            return null;
        }
        try {
            return isShared.getAsBoolean() ? null : work.get();
        } finally {
            lock.unlock();
        }
    }

    /** Waits for work that has begun. The caller must have marked the object as shared, so that no further work begins. */
    void await() {
        if (lock.isLocked() && Waits.uninterruptibly(lock::tryLock, WAIT_MAX)) {
            lock.unlock();
        }
    }
}
