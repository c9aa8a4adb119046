package io.github.sessnode.internal.locks;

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
public record Place(List<Frame> frames, boolean isEnclosed, Evidence monitors, boolean waitsOnCondition, Role role) {
    /** The place of a thread that runs no code of the application. */
    public static final Place NOWHERE = new Place(List.of(), false, Evidence.NONE, false, Role.SHARED);

    /**
     * One of the application's frames.
     *
     * @param callee the name of the method that it has called, or "" if there is none
     * @param isCallback whether a library calls it for each element or row
     */
    record Frame(StackTraceElement element, String callee, boolean isInnermost, boolean isCallback) {
    }

    /** Returns the place of a thread, which may be null. For another thread than the caller's, the JVM briefly stops all threads. */
    public static Place of(Thread thread) {
        if (thread == null) {
            return NOWHERE;
        }
        return thread == Thread.currentThread() ? of(thread, null) : Stacks.placesOf(List.of(thread)).get(0);
    }

    static Place of(Thread thread, ThreadInfo info) {
        StackTraceElement[] stack = info == null ? thread.getStackTrace() : info.getStackTrace();
        List<Frame> frames = new ArrayList<>();
        boolean isEnclosed = false;
        String called = ""; // The application has called this class. Object.wait and Condition.await free its lock, but a queue does not.
        for (int i = 0; i < stack.length; i++) {
            StackTraceElement frame = stack[i];
            if (isGenerated(frame)) {
                continue;
            }
            if (Packages.isOfApplication(frame.getClassName())) {
                frames.add(new Frame(frame, i == 0 ? "" : stack[i - 1].getMethodName(), frames.isEmpty(), isCallback(stack, i)));
            } else if (frames.isEmpty()) {
                called = frame.getClassName();
            } else {
                isEnclosed |= frame.getClassName().startsWith("org.springframework.transaction.")
                        || frame.getClassName().endsWith(".ConcurrentHashMap") && frame.getMethodName().startsWith("compute");
            }
        }
        Evidence monitors = info != null ? monitorsOf(info) : called.equals("java.lang.Object") ? Evidence.NONE : Evidence.POSSIBLE;
        return new Place(frames, isEnclosed, monitors,
                called.startsWith("java.util.concurrent.locks.") && LockSupport.getBlocker(thread) instanceof Condition, Role.of(stack));
    }

    /** Returns the name of the application's outermost method, which tells the tasks of a pooled thread apart, or "" if there is none. */
    public String task() {
        return frames.stream().map(Frame::element).reduce((inner, outer) -> outer)
                .map(frame -> frame.getClassName() + "." + frame.getMethodName()).orElse("");
    }

    /** Only some stack traces show the classes that the JVM makes for lambdas. */
    private static boolean isGenerated(StackTraceElement frame) {
        return frame.getClassName().contains("$$Lambda");
    }

    private static boolean isCallback(StackTraceElement[] stack, int index) {
        return Arrays.stream(stack, index + 1, stack.length).filter(frame -> !isGenerated(frame)).limit(1).anyMatch(
                caller -> caller.getMethodName().startsWith("forEach") || Packages.isIterating(caller.getClassName()));
    }

    private static Evidence monitorsOf(ThreadInfo thread) {
        return Arrays.stream(thread.getLockedMonitors()).map(MonitorInfo::getLockedStackFrame)
                .anyMatch(frame -> frame != null && !Packages.isOfPlatform(frame.getClassName())) ? Evidence.CERTAIN : Evidence.NONE;
    }
}
