package io.github.sessnode.internal.attributes;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Waits through interrupts, because an interrupted request must still store its changes. */
final class Waits {
    private Waits() {
    }

    /** A wait with a timeout, such as {@code CountDownLatch.await}. */
    interface Timed {
        boolean await(long timeout, TimeUnit unit) throws InterruptedException;
    }

    /** Reports whether the wait has succeeded in time. An interrupt stays set. */
    static boolean uninterruptibly(Timed wait, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return wait.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
