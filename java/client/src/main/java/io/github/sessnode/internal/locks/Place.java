package io.github.sessnode.internal.locks;

import java.lang.management.ManagementFactory;
import java.lang.management.MonitorInfo;
import java.lang.management.ThreadInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;

/**
 * Where a thread is in the application's code.
 *
 * @param frames the application's frames, with the innermost first
 * @param isEnclosed whether a library runs one of them in a transaction or as an atomic step
 * @param monitors whether the thread holds a monitor; it is {@code POSSIBLE} if the JVM has not told
 * @param waitsOnCondition whether the thread has freed a lock by {@code Condition.await}
 */
public record Place(List<StackTraceElement> frames, boolean isEnclosed, Locking monitors, boolean waitsOnCondition) {
    /** The place of a thread that runs no code of the application. */
    public static final Place NOWHERE = new Place(List.of(), false, Locking.NONE, false);

    /** Returns the place of a thread, which may be null. For another thread than the caller's, the JVM briefly stops all threads. */
    public static Place of(Thread thread) {
        if (thread == null) {
            return NOWHERE;
        }
        ThreadInfo info = thread == Thread.currentThread() ? null // The JVM also returns null for a virtual thread.
                : ManagementFactory.getThreadMXBean().getThreadInfo(new long[] {Locks.idOf(thread)}, true, false)[0];
        List<StackTraceElement> frames = new ArrayList<>();
        boolean isEnclosed = false;
        String called = ""; // The application has called this class. Object.wait and Condition.await free its lock, but a queue does not.
        for (StackTraceElement frame : info == null ? thread.getStackTrace() : info.getStackTrace()) {
            if (Packages.isOfApplication(frame.getClassName())) {
                frames.add(frame);
            } else if (frames.isEmpty()) {
                called = frame.getClassName();
            } else {
                isEnclosed |= frame.getClassName().startsWith("org.springframework.transaction.")
                        || frame.getClassName().endsWith(".ConcurrentHashMap") && frame.getMethodName().startsWith("compute");
            }
        }
        Locking monitors = info != null ? monitorsOf(info) : called.equals("java.lang.Object") ? Locking.NONE : Locking.POSSIBLE;
        return new Place(frames, isEnclosed, monitors,
                called.startsWith("java.util.concurrent.locks.") && LockSupport.getBlocker(thread) instanceof Condition);
    }

    /** Returns the name of the application's outermost method, which tells the tasks of a pooled thread apart, or "" if there is none. */
    public String task() {
        // Only the stacks of other threads show the classes that the JVM makes for lambdas.
        return frames.stream().filter(frame -> !frame.getClassName().contains("$$Lambda")).reduce((inner, outer) -> outer)
                .map(frame -> frame.getClassName() + "." + frame.getMethodName()).orElse("");
    }

    private static Locking monitorsOf(ThreadInfo thread) {
        return Arrays.stream(thread.getLockedMonitors()).map(MonitorInfo::getLockedStackFrame)
                .anyMatch(frame -> frame != null && !Packages.isOfPlatform(frame.getClassName())) ? Locking.CERTAIN : Locking.NONE;
    }
}
