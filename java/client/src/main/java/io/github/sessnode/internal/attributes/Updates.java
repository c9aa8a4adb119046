package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.Activity;
import io.github.sessnode.internal.locks.Evidence;
import io.github.sessnode.internal.locks.Locks;
import io.github.sessnode.internal.locks.Place;
import io.github.sessnode.internal.locks.Shape;
import io.github.sessnode.internal.locks.Sighting;
import io.github.sessnode.internal.locks.Workers;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Looks for signs that a thread is in the middle of an update of one object, of which there is a sample. */
record Updates(Attributes attributes, Held held, Sample sample) {
    /** A probe that passes through monitors, and the one that it has reached. Several may run for one object. */
    record Pass(Probe<Boolean> probe, AtomicReference<Object> reached) {
        /** Returns the monitor that holds the probe up, or null. */
        Object obstacle() {
            return probe.isStuck() ? reached.get() : null;
        }
    }

    /** Reports whether another thread holds a lock inside the value, or one of those that applications usually take. */
    boolean isLocked() {
        List<Object> locks = Stream.concat(sample.parts().stream(), attributes.likelyLocks().stream())
                .filter(lock -> !Thread.holdsLock(lock)).toList();
        Object obstacle = obstacle();
        if (obstacle != null && !Thread.holdsLock(obstacle) || locks.stream().anyMatch(Locks::isTaken)) {
            return true;
        }
        AtomicReference<Object> reached = new AtomicReference<>(held.value);
        Probe<Boolean> probe = new Probe<>(() -> locks.stream().allMatch(lock -> {
            reached.set(lock);
            return Locks.pass(lock);
        }));
        held.stuckPass = probe.await() == null ? new Pass(probe, reached) : null;
        return probe.await() == null;
    }

    /** Reports, after {@link #isLocked}, whether the lock shows that a thread without a claim has the object. */
    boolean byStranger(Predicate<Thread> mayHaveWritten) {
        Object monitor = obstacle();
        // The lock may be held for another reason, but we cannot look at a hidden thread to find out.
        return workersUpdating(shape(), Evidence.CERTAIN).anyMatch(mayHaveWritten) || attributes.workers.hasHidden()
                && (sample.parts().stream().anyMatch(part -> part == monitor || Locks.isTakenInside(part))
                        || monitor != null && monitor == attributes.sessionMonitor
                                && attributes.requestThreads.get().stream().noneMatch(this::holdsLock) && obstacle() == monitor);
    }

    /** Reports whether this thread holds a lock, and is between two writes. */
    boolean byCaller() {
        return attributes.frames.isBetweenWrites(Place.of(Thread.currentThread()), shape());
    }

    /** Reports whether the job that got the object last is between two writes under a lock. */
    boolean byLastJob() {
        return held.jobs.stream().limit(1).anyMatch(job -> job.activity(attributes.frames, shape()).isUnfinished());
    }

    /**
     * Reports whether one of the given requests, a thread that works for one, or a job may be updating the object.
     *
     * @param own the caller's claim, or null
     * @param blocked whether all of the requests wait for a lock of this thread
     * @param insists whether this thread runs a job that has set the object
     */
    boolean byOthers(List<Claim> writers, Claim own, boolean blocked, boolean insists) {
        Shape shape = shape();
        boolean overdue = held.postponed && System.nanoTime() - held.postponedSinceNanos > Snapshot.SUSPICION_MAX_NANOS;
        boolean suspects = attributes.canHoldBack(held) && !overdue;
        for (Claim request : writers) {
            if (blocked ? request.place().monitors() == Evidence.CERTAIN
                    : request.activity(attributes.frames, shape).holdsBack(suspects, true)) {
                return true;
            }
        }
        // Jobs that share an object respect only each other's certain locks, because otherwise neither would ever store it.
        boolean amongJobs = insists && held.jobs.stream().anyMatch(Claim::isCallers);
        for (Claim job : held.jobs) {
            if (attributes.commitsLater && !job.isSetting && job.mayHaveWritten() && !Locks.waitsForCaller(job.holder.thread())) {
                Activity activity = job.activity(attributes.frames, shape);
                if (amongJobs ? !overdue && activity.locking() == Evidence.CERTAIN : activity.holdsBack(suspects, !overdue)) {
                    return true;
                }
            }
        }
        List<Claim> delegating = writers.stream().filter(claim -> claim.mayHaveDelegated(own)).toList();
        if (blocked || insists || delegating.isEmpty() || !attributes.commitsLater) {
            return false;
        }
        return workersUpdating(shape, overdue ? Evidence.CERTAIN : Evidence.NONE).findAny().isPresent()
                || suspects && attributes.workers.hasHidden()
                        && delegating.stream().anyMatch(claim -> claim.holder.isLikelyWriter(own == null ? null : own.holder));
    }

    /**
     * Returns the workers that are between two writes to the object's types. They may be working on other sessions, so the caller needs a
     * second sign, which points to this one.
     */
    private Stream<Thread> workersUpdating(Shape shape, Evidence leastLocking) {
        Workers workers = attributes.workers;
        return workers.lookAgain(workers.current().all()).stream().filter(sighting -> sighting.isUpdating(shape, leastLocking))
                .map(Sighting::thread);
    }

    private Object obstacle() {
        Pass pass = held.stuckPass;
        return pass == null ? null : pass.obstacle();
    }

    private boolean holdsLock(Thread thread) {
        return thread != Thread.currentThread() && thread.getState() != Thread.State.BLOCKED
                && attributes.frames.lockingAt(Place.of(thread)) == Evidence.CERTAIN;
    }

    private Shape shape() {
        return Shape.of(held.value, sample.parts());
    }
}
