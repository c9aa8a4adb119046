package io.github.sessnode.internal.attributes;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;

/**
 * Finds out from a thread's stack whether it may hold a {@code java.util.concurrent} lock of the application. The JVM can list such locks,
 * but only by searching the whole heap while all threads are stopped. Class files are read anew each time, because JSPs are recompiled,
 * and because only a commit that has already waited for other requests gets here.
 */
final class LockFrames {
    private LockFrames() {
    }

    /** Reports whether another thread may hold a lock. The directory has the classes of compiled JSPs, and may be null. */
    static boolean mayHoldLock(Thread thread, File jspDirectory) {
        if (thread == Thread.currentThread()) {
            return false;
        }
        ClassLoader loader = thread.getContextClassLoader();
        StackTraceElement[] stack = thread.getStackTrace();
        boolean awaits = LockSupport.getBlocker(thread) instanceof Condition;
        // Awaiting a condition frees its lock, as a long poll does. A queue of the JDK frees only a lock of its own.
        boolean freed = awaits && Arrays.stream(stack).map(StackTraceElement::getClassName)
                .takeWhile(name -> !LockFields.isOfApplication(name)).noneMatch(name -> name.endsWith("Queue") || name.endsWith("Deque"));
        List<StackTraceElement> frames = Arrays.stream(stack).filter(frame -> LockFields.isOfApplication(frame.getClassName())).toList();
        for (StackTraceElement frame : frames) {
            String name = frame.getClassName();
            LockCalls calls = callsOf(name, loader, jspDirectory);
            if (calls != null && calls.holdsAt(frame)) {
                if (!freed) {
                    return true;
                }
                freed = false; // The locks of outer frames are still held.
            }
            // A class that leaves its locking to other code counts as holding each lock of its own that cannot be examined.
            boolean assumeHeld = !awaits && (calls == null || !calls.arePaired());
            boolean isJspWithLock = name.startsWith(LockFields.JSP_PACKAGE) && calls != null && calls.mentionsLock();
            if (assumeHeld && isJspWithLock || LockFields.isAnyTaken(name, loader, assumeHeld)) {
                return true;
            }
        }
        return false;
    }

    /** Returns null if the class has no readable file, as is the case for lambdas and proxies. */
    private static LockCalls callsOf(String className, ClassLoader loader, File jspDirectory) {
        try (InputStream in = open(className.replace('.', '/') + ".class", loader, jspDirectory)) {
            return in == null ? null : new LockCalls(in.readAllBytes());
        } catch (IOException | IllegalStateException e) { // The loader of a stopped application throws the latter.
            return null;
        }
    }

    private static InputStream open(String path, ClassLoader loader, File jspDirectory) throws IOException {
        InputStream in = loader == null ? null : loader.getResourceAsStream(path);
        return in != null || jspDirectory == null ? in : new FileInputStream(new File(jspDirectory, path));
    }
}
