package io.github.sessnode.internal.locks;

import io.github.sessnode.internal.locks.LockCalls.Line;
import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Finds out from the frames of a thread's stack, and from an application's class files, whether the thread is updating a value. */
public final class LockFrames {
    private static final int LINES_MAX = 10_000;
    /** A servlet that starts at its first request can bring further hooks. */
    private static final long HOOKS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ClassLoader loader;
    private final File jspDirectory;
    private final Map<Key, Line> lines = new ConcurrentHashMap<>();
    private final Map<Key, Writes> writes = new ConcurrentHashMap<>();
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

    /** The key has the time of a JSP's class file, because JSPs are recompiled. Locks do not depend on a shape, so theirs is null. */
    private record Key(Place.Frame frame, Shape shape, long compiledMillis) {
        static Key of(Place.Frame frame, Shape shape, Classes classes) {
            return new Key(frame, shape, classes.compiledMillis(frame.element().getClassName()));
        }
    }

    /** The directory has the classes of compiled JSPs, and may be null. */
    public LockFrames(ClassLoader loader, File jspDirectory, Supplier<List<Hook>> hooks) {
        this.hooks = hooks;
        this.loader = loader;
        this.jspDirectory = jspDirectory;
    }

    /** Returns what the code at a place shows about its locks. */
    public Evidence lockingAt(Place place) {
        if (place.monitors() == Evidence.CERTAIN) {
            return Evidence.CERTAIN;
        }
        Evidence result = place.isEnclosed() || !place.frames().isEmpty() && anyHookKeepsLock() ? Evidence.POSSIBLE : Evidence.NONE;
        boolean freed = place.waitsOnCondition();
        Classes classes = new Classes(loader, jspDirectory);
        for (Place.Frame frame : place.frames()) {
            Line line = remember(lines, LINES_MAX, Key.of(frame, null, classes), () -> new LockCalls(classes).examine(frame.element()));
            if (line.isSynchronized() && place.monitors() == Evidence.POSSIBLE) {
                return Evidence.CERTAIN;
            }
            if (freed && line.locking() == Evidence.CERTAIN) {
                freed = false; // The locks of outer frames are still held.
            } else if (line.locking() == Evidence.CERTAIN || !frame.element().getMethodName().startsWith("doFilter")) {
                result = result.max(line.locking()); // Most filters have a finally block, which would make every request suspect.
            }
        }
        return result;
    }

    /**
     * Returns what a thread that has a value is doing with it.
     *
     * @param reading where the thread was last seen before it may have changed the value, or null
     * @param awaitsWorker whether another thread may be working for it
     */
    public Activity activityAt(Place place, Shape shape, Place reading, boolean awaitsWorker) {
        Evidence locking = lockingAt(place);
        if (locking == Evidence.NONE && !awaitsWorker) {
            return Activity.NONE;
        }
        Writes around = writesAt(place, shape);
        if (awaitsWorker && around.isDelegated()) {
            return new Activity(locking, true);
        }
        boolean wasReadingHere = reading != null && lockingAt(reading).compareTo(locking) >= 0 && recurs(reading, place, shape);
        // A thread that is still where it was reading can only have written in a loop. Two mere possibilities do not add up to an update.
        boolean isCleared = switch (locking) {
            case NONE -> true;
            case POSSIBLE -> around.areAbsent() || wasReadingHere && around.inLoop() != Evidence.CERTAIN;
            case CERTAIN -> wasReadingHere && !awaitsWorker && around.inLoop() == Evidence.NONE;
        };
        return isCleared ? Activity.NONE : new Activity(locking, around.surround(true));
    }

    /** Reports whether a place lies under a lock, and between two writes to a value. */
    public boolean isBetweenWrites(Place place, Shape shape) {
        return lockingAt(place) != Evidence.NONE && writesAt(place, shape).surround(true);
    }

    private boolean anyHookKeepsLock() {
        if (System.nanoTime() - hooksDueNanos >= 0) {
            List<Hook> current = hooks.get();
            if (!current.equals(knownHooks)) {
                LockCalls calls = new LockCalls(new Classes(loader, jspDirectory));
                hookKeepsLock = current.stream().anyMatch(hook -> hook.keepsLock(calls));
                knownHooks = current;
            }
            hooksDueNanos = System.nanoTime() + HOOKS_INTERVAL_NANOS;
        }
        return hookKeepsLock;
    }

    /** Reports whether two places are the same, or lie in the same loop. */
    private boolean recurs(Place earlier, Place place, Shape shape) {
        for (int depth = 1; depth <= Math.min(earlier.frames().size(), place.frames().size()); depth++) {
            StackTraceElement then = earlier.frames().get(earlier.frames().size() - depth).element();
            Place.Frame now = place.frames().get(place.frames().size() - depth);
            if (!then.getClassName().equals(now.element().getClassName()) || !then.getMethodName().equals(now.element().getMethodName())) {
                return false;
            }
            if (writesAt(now, shape, new Classes(loader, jspDirectory)).loopLines().contains(then.getLineNumber())) {
                return true;
            }
            if (then.getLineNumber() != now.element().getLineNumber()) {
                return false;
            }
        }
        return earlier.frames().equals(place.frames());
    }

    Writes writesAt(Place place, Shape shape) {
        Classes classes = new Classes(loader, jspDirectory);
        return place.frames().stream().map(frame -> writesAt(frame, shape, classes)).reduce(Writes.NONE, Writes::and);
    }

    private Writes writesAt(Place.Frame frame, Shape shape, Classes classes) {
        return remember(writes, LINES_MAX, Key.of(frame, shape, classes), () -> new WriteCalls(classes, shape).examine(frame));
    }

    /** Caches a result. An examination reads class files, so it must not run under the lock of {@code computeIfAbsent}. */
    static <K, T> T remember(Map<K, T> cache, int sizeMax, K key, Supplier<T> examination) {
        T result = cache.get(key);
        if (result == null) {
            result = examination.get();
            if (cache.size() >= sizeMax) {
                cache.clear();
            }
            cache.put(key, result);
        }
        return result;
    }
}
