package io.github.sessnode.internal.attributes;

import java.lang.management.ManagementFactory;
import java.lang.management.MonitorInfo;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.concurrent.locks.StampedLock;

/** Finds out whether other threads hold locks of the application. It never holds two locks, so it cannot violate their order. */
final class Locks {
    /** The JDK and Tomcat hold monitors of their own around a request and its I/O. */
    private static final List<String> PLATFORM = List.of("java.io.", "java.net.", "jdk.", "sun.", "org.apache.catalina.",
            "org.apache.coyote.", "org.apache.tomcat.");

    private Locks() {
    }

    /** Waits until an object's monitor is free, and returns true. */
    static boolean pass(Object monitor) {
        synchronized (monitor) {
            return true;
        }
    }

    /** Reports whether an object is a lock of {@code java.util.concurrent} that another thread holds for writing. */
    static boolean isTaken(Object object) {
        return object instanceof ReentrantLock lock && lock.isLocked() && !lock.isHeldByCurrentThread()
                || object instanceof ReentrantReadWriteLock pair && pair.isWriteLocked() && !pair.isWriteLockedByCurrentThread()
                // A write lock has no isLocked, but the result of its toString is specified.
                || object instanceof ReentrantReadWriteLock.WriteLock write && write.toString().contains("Locked by")
                        && !write.isHeldByCurrentThread()
                || object instanceof StampedLock stamped && stamped.isWriteLocked();
    }

    /** Reports whether one of some threads is in a synchronized block of the application. The JVM does not tell for virtual threads. */
    static boolean isAnySynchronized(List<Thread> threads) {
        long[] ids = threads.stream().filter(thread -> thread != Thread.currentThread()).mapToLong(Locks::idOf).toArray();
        return ids.length > 0 && Arrays.stream(ManagementFactory.getThreadMXBean().getThreadInfo(ids, true, false))
                .filter(Objects::nonNull).flatMap(thread -> Arrays.stream(thread.getLockedMonitors()))
                .map(MonitorInfo::getLockedStackFrame)
                .anyMatch(frame -> frame != null && PLATFORM.stream().noneMatch(frame.getClassName()::startsWith));
    }

    /** Reports whether each of some threads waits for a lock that this thread holds. The JVM does not tell for virtual threads. */
    static boolean allWaitForCaller(List<Thread> threads) {
        long caller = idOf(Thread.currentThread());
        return threads.stream().map(thread -> ManagementFactory.getThreadMXBean().getThreadInfo(idOf(thread)))
                .allMatch(thread -> thread != null && thread.getLockOwnerId() == caller);
    }

    @SuppressWarnings("deprecation") // The replacement needs Java 19.
    private static long idOf(Thread thread) {
        return thread.getId();
    }
}
