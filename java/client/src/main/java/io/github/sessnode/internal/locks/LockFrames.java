package io.github.sessnode.internal.locks;

import io.github.sessnode.internal.locks.LockCalls.Line;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Finds out from the frames of a thread's stack, and from an application's class files, whether the thread holds a lock. */
public final class LockFrames {
    private static final int LINES_MAX = 10_000;
    /** A servlet that starts at its first request can bring further hooks. */
    private static final long HOOKS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ClassLoader loader;
    private final File jspDirectory;
    private final Map<Key, Line> lines = new ConcurrentHashMap<>();
    private final Supplier<List<Hook>> hooks;
    private volatile List<Hook> knownHooks = List.of();
    private volatile boolean hookKeepsLock;
    private volatile long hooksDueNanos = System.nanoTime();

    /** A method that runs at the start of each request. */
    public record Hook(Class<?> type, String method) {
        private boolean keepsLock(LockCalls calls) {
            return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass).map(Class::getName)
                    .anyMatch(name -> Packages.isOfApplication(name) && calls.keepsLock(name, method));
        }
    }

    /** The key has the time of a JSP's class file, because JSPs are recompiled. */
    private record Key(StackTraceElement frame, long compiledMillis) {
    }

    /** The directory has the classes of compiled JSPs, and may be null. */
    public LockFrames(ClassLoader loader, File jspDirectory, Supplier<List<Hook>> hooks) {
        this.hooks = hooks;
        this.loader = loader;
        this.jspDirectory = jspDirectory;
    }

    /** Returns what the code at a place shows about its locks. */
    public Locking lockingAt(Place place) {
        if (place.monitors() == Locking.CERTAIN) {
            return Locking.CERTAIN;
        }
        Locking result = place.isEnclosed() || !place.frames().isEmpty() && anyHookKeepsLock() ? Locking.POSSIBLE : Locking.NONE;
        boolean freed = place.waitsOnCondition();
        for (StackTraceElement frame : place.frames()) {
            Line line = lineOf(frame);
            if (line.isSynchronized() && place.monitors() == Locking.POSSIBLE) {
                return Locking.CERTAIN;
            }
            if (freed && line.locking() == Locking.CERTAIN) {
                freed = false; // The locks of outer frames are still held.
            } else if (line.locking() == Locking.CERTAIN || !frame.getMethodName().startsWith("doFilter")) {
                result = result.max(line.locking()); // Most filters have a finally block, which would make every request suspect.
            }
        }
        return result;
    }

    private boolean anyHookKeepsLock() {
        if (System.nanoTime() - hooksDueNanos >= 0) {
            List<Hook> current = hooks.get();
            if (!current.equals(knownHooks)) {
                LockCalls calls = new LockCalls(this::read);
                hookKeepsLock = current.stream().anyMatch(hook -> hook.keepsLock(calls));
                knownHooks = current;
            }
            hooksDueNanos = System.nanoTime() + HOOKS_INTERVAL_NANOS;
        }
        return hookKeepsLock;
    }

    private Line lineOf(StackTraceElement frame) {
        File jsp = jspFile(frame.getClassName());
        Key key = new Key(frame, jsp == null ? 0 : jsp.lastModified());
        Line line = lines.get(key);
        if (line == null) {
            line = new LockCalls(this::read).examine(frame);
            if (lines.size() >= LINES_MAX) {
                lines.clear();
            }
            lines.put(key, line);
        }
        return line;
    }

    /** Returns no methods if the class has no readable file, as is the case for lambdas and proxies. */
    private List<ClassFile.Method> read(String className) {
        File jsp = jspFile(className);
        try (InputStream in = jsp != null && jsp.exists() ? new FileInputStream(jsp) : loader.getResourceAsStream(pathOf(className))) {
            return in == null ? List.of() : ClassFile.methodsOf(in.readAllBytes());
        } catch (IOException | IllegalStateException e) { // The loader of a stopped application throws the latter.
            return List.of();
        }
    }

    private File jspFile(String className) {
        return jspDirectory != null && Packages.isJsp(className) ? new File(jspDirectory, pathOf(className)) : null;
    }

    private static String pathOf(String className) {
        return className.replace('.', '/') + ".class";
    }
}
