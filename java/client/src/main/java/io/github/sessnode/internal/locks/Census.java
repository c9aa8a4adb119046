package io.github.sessnode.internal.locks;

import java.util.List;

/**
 * What all workers were doing at one moment.
 *
 * @param locked the sightings of those that may have held a lock
 * @param threadsStarted how many platform threads the JVM had started
 * @param hasCarriers whether the JVM runs virtual threads. Only a thread dump would list them, and that can crash Java 25.0.3
 */
public record Census(List<Sighting> all, List<Sighting> locked, long threadsStarted, boolean hasCarriers) {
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
        return locked.stream().filter(sighting -> sighting.isUpdating(shape, Evidence.POSSIBLE)).toList();
    }

    static long countStartedThreads() {
        return Progress.THREADS.getTotalStartedThreadCount();
    }
}
