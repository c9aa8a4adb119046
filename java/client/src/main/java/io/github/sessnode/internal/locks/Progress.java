package io.github.sessnode.internal.locks;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;

/** A reading of a thread's CPU clock. Two readings can show that nothing was done by the thread, or for it, in between. */
public record Progress(Thread thread, long cpuNanos) {
    /** A reading that shows nothing. */
    public static final Progress UNKNOWN = new Progress(null, -1);

    static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    /** Linux counts every nanosecond that a thread runs. Windows counts only whole ticks, in which a short run does not show. */
    private static final boolean IS_EXACT = System.getProperty("os.name").equals("Linux") && THREADS.isThreadCpuTimeSupported();

    /** Reads the clock of a thread, which may be null. A virtual thread has none. */
    public static Progress of(Thread thread) {
        if (!IS_EXACT || mayAwaitWorker(thread)) {
            return UNKNOWN;
        }
        return thread == Thread.currentThread() ? UNKNOWN : new Progress(thread, cpuNanosOf(thread));
    }

    /** Returns the exact CPU time of a thread, or -1. */
    static long cpuNanosOf(Thread thread) {
        return IS_EXACT && !VirtualThreads.isVirtual(thread) ? THREADS.getThreadCpuTime(Locks.idOf(thread)) : -1;
    }

    public boolean hasRestedSince(Progress earlier) {
        return cpuNanos >= 0 && equals(earlier);
    }

    /**
     * Reports whether another thread may be working for a request's thread, which is null while the request is suspended. Futures and
     * latches park with a blocker that is no condition. Joining a thread or a parallel stream waits without one.
     */
    public static boolean mayAwaitWorker(Thread thread) {
        if (thread == null) {
            return true;
        }
        Object blocker = LockSupport.getBlocker(thread);
        return blocker == null ? thread.getState() == Thread.State.WAITING : !(blocker instanceof Condition);
    }
}
