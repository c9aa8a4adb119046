package io.github.sessnode.internal.locks;

import java.util.function.Function;

/** What a worker was doing at one moment. */
public final class Sighting {
    private final Worker worker;
    private final long cpuNanos;
    private final Evidence locking;
    private final Function<Shape, Writes> writes;

    private Sighting(Worker worker, long cpuNanos, Evidence locking, Function<Shape, Writes> writes) {
        this.worker = worker;
        this.cpuNanos = cpuNanos;
        this.locking = locking;
        this.writes = writes;
    }

    static Sighting idle(Worker worker, long cpuNanos) {
        return new Sighting(worker, cpuNanos, Evidence.NONE, shape -> Writes.NONE);
    }

    static Sighting at(Worker worker, long cpuNanos, Place place, LockFrames frames) {
        return place.frames().isEmpty() ? idle(worker, cpuNanos)
                : new Sighting(worker, cpuNanos, frames.lockingAt(place), shape -> frames.writesAt(place, shape));
    }

    public Thread thread() {
        return worker.thread;
    }

    /** Reports whether the thread was between two writes to a shape, with at least the given evidence of a lock. */
    public boolean isUpdating(Shape shape, Evidence leastLocking) {
        if (locking.compareTo(leastLocking) < 0) {
            return false;
        }
        Writes around = writes.apply(shape);
        return around.canReach() && around.surround(mayHoldLock());
    }

    /** Reports whether the thread seems to count its progress in a loop, for readers that do not take its lock. */
    public boolean isShowingProgress(Shape shape) {
        return writes.apply(shape).inLoop() == Evidence.CERTAIN && (locking != Evidence.CERTAIN || shape.guardsItself());
    }

    /** Reports whether the thread has got an object of a value's class from some session since a time. */
    public boolean hasAskedSince(long nanos, Object likeValue) {
        return worker.hasAskedSince(nanos, likeValue);
    }

    /** Tells that the thread seems to work on the objects of sessions, so that it is worth further looks. */
    public void keepWatching() {
        worker.renewLooks();
    }

    Worker worker() {
        return worker;
    }

    boolean mayHoldLock() {
        return locking != Evidence.NONE;
    }

    /** Reports whether the thread is known not to have run since. */
    boolean isCurrent() {
        return cpuNanos >= 0 && cpuNanos == Progress.cpuNanosOf(worker.thread);
    }
}
