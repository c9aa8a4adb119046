package io.github.sessnode.internal.locks;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/** What a worker was doing at one moment. */
public final class Sighting {
    private final Worker worker;
    private final long cpuNanos;
    private final Place place;
    private final Evidence locking;
    private final boolean isLastLook;
    private final boolean mayTakeWork;
    private final Function<Shape, Writes> writes;

    private Sighting(Worker worker, long cpuNanos, Place place, LockFrames frames) {
        boolean isIdle = place.frames().isEmpty() || place.role() == Role.REQUEST;
        this.worker = worker;
        this.cpuNanos = cpuNanos;
        this.place = place;
        locking = isIdle ? Evidence.NONE : frames.lockingAt(place);
        isLastLook = !isIdle && !worker.looks.hasLeft();
        mayTakeWork = !VirtualThreads.isVirtual(worker.thread) || LockSupport.getBlocker(worker.thread) != null;
        writes = shape -> isIdle ? Writes.NONE : frames.writesAt(place, shape);
    }

    static Sighting idle(Worker worker, long cpuNanos) {
        return new Sighting(worker, cpuNanos, Place.NOWHERE, null);
    }

    static Sighting at(Worker worker, long cpuNanos, Place place, LockFrames frames) {
        return new Sighting(worker, cpuNanos, place, frames);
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
        return around.canReach() && (around.surround(mayHoldLock()) || mayHoldLock() && around.mayBeUndone());
    }

    /** Reports whether the thread seems to count its progress in a loop, for readers that do not take its lock. */
    public boolean isShowingProgress(Shape shape) {
        return writes.apply(shape).inLoop() == Evidence.CERTAIN && (locking != Evidence.CERTAIN || publishes(shape));
    }

    /** Reports whether the thread writes in a way that lets pages read without its lock, as a job does that reports its status. */
    public boolean publishes(Shape shape) {
        return writes.apply(shape).publishes();
    }

    /** Reports whether the thread has its object from the code that made the thread. One in a loop may take objects from a queue. */
    public boolean worksForItsMaker(Shape shape) {
        return place.role() == Role.DEDICATED && writes.apply(shape).inLoop() == Evidence.NONE;
    }

    /** Reports whether the thread has got an object of a value's class from some session since a time. */
    public boolean hasAskedSince(long nanos, Object likeValue) {
        return worker.hasAskedSince(nanos, likeValue);
    }

    /** Reports whether the thread makes short updates and has run since, so that it may be in a later one. */
    public boolean mayBeInLaterStep() {
        return worker.worksInSteps() && !isCurrent();
    }

    /** Tells that the thread seems to work on the objects of sessions, so that it is worth further looks. */
    public void keepWatching() {
        worker.looks.renew();
    }

    Worker worker() {
        return worker;
    }

    /** Reports whether the thread was at work when it used up its looks, so that later censuses may repeat this sighting. */
    boolean isLastLook() {
        return isLastLook;
    }

    /** Reports whether a request may pass work to the thread. There can be very many virtual threads, so only parked ones count. */
    boolean mayTakeWork() {
        return mayTakeWork;
    }

    boolean willWrite(Shape shape) {
        Writes around = writes.apply(shape);
        return around.canReach() && around.after().max(around.inLoop()) == Evidence.CERTAIN;
    }

    boolean mayHoldLock() {
        return locking != Evidence.NONE;
    }

    /** Reports whether the thread is known not to have run since. */
    boolean isCurrent() {
        return isCurrentAt(Progress.cpuNanosOf(worker.thread));
    }

    /** Like {@link #isCurrent}, but a thread without a CPU clock only has to be at the same place in its last sighting. */
    boolean seemsCurrent() {
        return cpuNanos < 0 ? place.equals(worker.lastSighting().place) : isCurrent();
    }

    boolean isCurrentAt(long cpuNanosNow) {
        return cpuNanos >= 0 && cpuNanos == cpuNanosNow;
    }
}
