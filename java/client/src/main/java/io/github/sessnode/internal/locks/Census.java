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
    private final List<Sighting> doubtful;
    private final List<Sighting> takingWork;
    /** Many requests ask the same question. */
    private final Map<Shape, List<Sighting>> candidates = new ConcurrentHashMap<>();

    Census(List<Sighting> all, long threadsStarted) {
        this.all = all;
        this.threadsStarted = threadsStarted;
        takingWork = all.stream().filter(Sighting::mayTakeWork).toList();
        doubtful = all.stream().filter(sighting -> sighting.mayHoldLock() || sighting.isLastLook()).toList();
    }

    public List<Sighting> all() {
        return all;
    }

    /** Reports whether any shape can have {@link #candidates}. */
    public boolean hasCandidates() {
        return !doubtful.isEmpty();
    }

    /** Reports whether it is known that no platform thread has begun since, and that no worker that may take work has run. */
    boolean isCurrent() {
        for (Sighting sighting : takingWork) {
            if (!sighting.isCurrent()) {
                return false;
            }
        }
        return threadsStarted == countStartedThreads();
    }

    /** Reports whether a thread seems not to have run since. */
    public boolean hasRested(Thread thread) {
        return all.stream().anyMatch(sighting -> sighting.thread() == thread && sighting.seemsCurrent());
    }

    /** Returns the workers that were updating a shape under a possible lock, and those that may have begun to since their last look. */
    public List<Sighting> candidates(Shape shape) {
        return LockFrames.remember(candidates, SHAPES_MAX, shape, () -> doubtful.stream().filter(
                sighting -> sighting.isUpdating(shape, Evidence.POSSIBLE) || sighting.isLastLook() && sighting.willWrite(shape)).toList());
    }

    static long countStartedThreads() {
        return Progress.THREADS.getTotalStartedThreadCount();
    }
}
