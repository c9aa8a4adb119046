package io.github.sessnode.internal.locks;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** What all workers were doing at one moment. */
public final class Census {
    private static final int SHAPES_MAX = 256;

    /** The JVM had started this many platform threads. */
    final long threadsStarted;
    private final List<Sighting> all;
    private final List<Sighting> locked;
    private final boolean hasCarriers;
    /** Many requests ask the same question. */
    private final Map<Shape, List<Sighting>> updating = new ConcurrentHashMap<>();

    Census(List<Sighting> all, long threadsStarted, boolean hasCarriers) {
        this.all = all;
        this.threadsStarted = threadsStarted;
        this.hasCarriers = hasCarriers;
        locked = all.stream().filter(Sighting::mayHoldLock).toList();
    }

    public List<Sighting> all() {
        return all;
    }

    /** Reports whether any worker may have held a lock. */
    public boolean hasLocks() {
        return !locked.isEmpty();
    }

    /** Reports whether the JVM runs virtual threads. Only a thread dump would list them, and that can crash Java 25.0.3. */
    public boolean hasCarriers() {
        return hasCarriers;
    }

    /** Reports whether it is known that no worker has run since. */
    public boolean isCurrent() {
        for (Sighting sighting : all) {
            if (!sighting.isCurrent()) {
                return false;
            }
        }
        return threadsStarted == countStartedThreads();
    }

    /** Reports whether a thread is known not to have run since. */
    public boolean hasRested(Thread thread) {
        return all.stream().anyMatch(sighting -> sighting.thread() == thread && sighting.isCurrent());
    }

    /** Returns the workers that were between two writes to a shape, and may have held a lock. */
    public List<Sighting> updating(Shape shape) {
        return LockFrames.remember(updating, SHAPES_MAX, shape,
                () -> locked.stream().filter(sighting -> sighting.isUpdating(shape, Evidence.POSSIBLE)).toList());
    }

    static long countStartedThreads() {
        return Progress.THREADS.getTotalStartedThreadCount();
    }
}
