package io.github.sessnode.internal.locks;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.concurrent.locks.StampedLock;

/** Finds out whether other threads hold locks of the application. It never holds two locks, so it cannot violate their order. */
public final class Locks {
    private Locks() {
    }

    /** Waits until an object's monitor is free, and returns true. */
    public static boolean pass(Object monitor) {
        synchronized (monitor) {
            return true;
        }
    }

    /** Reports whether an object, or one of its fields, is a {@code java.util.concurrent} lock that another thread holds for writing. */
    public static boolean isTaken(Object object) {
        return isTakenLock(object) || LockFields.isAnyTaken(object, true);
    }

    /** Like {@link #isTaken}, but ignores static fields, whose locks all sessions share. */
    public static boolean isTakenInside(Object object) {
        return isTakenLock(object) || LockFields.isAnyTaken(object, false);
    }

    static boolean isTakenLock(Object object) {
        return object instanceof ReentrantLock lock && lock.isLocked() && !lock.isHeldByCurrentThread()
                || object instanceof ReentrantReadWriteLock pair && pair.isWriteLocked() && !pair.isWriteLockedByCurrentThread()
                // A write lock has no isLocked, but the result of its toString is specified.
                || object instanceof ReentrantReadWriteLock.WriteLock write && write.toString().contains("Locked by")
                        && !write.isHeldByCurrentThread()
                || object instanceof StampedLock stamped && stamped.isWriteLocked();
    }

    /** Reports whether a thread, which may be null, waits for a lock that this thread holds. The JVM does not tell for virtual threads. */
    public static boolean waitsForCaller(Thread thread) {
        ThreadInfo info = thread == null ? null : ManagementFactory.getThreadMXBean().getThreadInfo(idOf(thread));
        return info != null && info.getLockOwnerId() == idOf(Thread.currentThread());
    }

    @SuppressWarnings("deprecation") // The replacement needs Java 19.
    static long idOf(Thread thread) {
        return thread.getId();
    }
}
