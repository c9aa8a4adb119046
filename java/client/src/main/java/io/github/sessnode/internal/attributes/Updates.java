package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.Activity;
import io.github.sessnode.internal.locks.Evidence;
import io.github.sessnode.internal.locks.Locks;
import io.github.sessnode.internal.locks.Place;
import io.github.sessnode.internal.locks.Progress;
import io.github.sessnode.internal.locks.Shape;
import io.github.sessnode.internal.locks.Workers;
import java.util.List;
import java.util.stream.Stream;

/** Looks for signs that a thread is in the middle of an update of one object, of which there is a sample. */
record Updates(Attributes attributes, Held held, Sample sample) {
    /** Reports whether another thread holds a lock inside the value, or one of those that applications usually take. */
    boolean isLocked() {
        List<Object> locks = Stream.concat(sample.parts().stream(), attributes.likelyLocks().stream())
                .filter(lock -> !Thread.holdsLock(lock)).toList();
        Probe<Boolean> probe = held.stuckPass;
        if (probe != null && probe.isStuck() && !Thread.holdsLock(held.passing)
                || locks.stream().anyMatch(Locks::isTaken)) {
            return true;
        }
        probe = new Probe<>(() -> locks.stream().allMatch(lock -> {
            held.passing = lock;
            return Locks.pass(lock);
        }));
        held.stuckPass = probe.await() == null ? probe : null;
        return probe.await() == null;
    }

    /** Reports, after {@link #isLocked}, whether the lock is inside the value. Any other lock may be held for another reason. */
    boolean isLockedInside() {
        Probe<Boolean> probe = held.stuckPass;
        Object monitor = probe != null && probe.isStuck() ? held.passing : null;
        return sample.parts().stream().anyMatch(part -> part == monitor || Locks.isTakenInside(part));
    }

    /** Reports whether this thread holds a lock, and is between two writes. */
    boolean byCaller() {
        return attributes.frames.isBetweenWrites(Place.of(Thread.currentThread()), shape());
    }

    /** Reports whether a thread that has no claim on the object is between two writes to one of its types. */
    boolean byWorker(boolean needsLock) {
        Shape shape = shape();
        return Workers.places().stream().anyMatch(place -> attributes.frames.isWorkerUpdating(place, shape, needsLock));
    }

    /**
     * Reports whether one of the given requests, a thread that works for one, or a job may be updating the object.
     *
     * @param blocked whether all of the requests wait for a lock of this thread
     * @param insists whether this thread runs a job that has set the object
     */
    boolean byOthers(List<Claim> writers, boolean blocked, boolean insists) {
        Shape shape = shape();
        boolean overdue = held.postponed && System.nanoTime() - held.postponedSinceNanos > Snapshot.SUSPICION_MAX_NANOS;
        boolean suspects = attributes.commitsLater && !overdue && held.baseline != null; // A suspicion does not hold back a new value.
        for (Claim request : writers) {
            if (blocked ? request.place().monitors() == Evidence.CERTAIN
                    : request.activity(attributes.frames, shape).holdsBack(suspects, true)) {
                return true;
            }
        }
        // Jobs that share an object respect only each other's certain locks, because otherwise neither would ever store it.
        boolean amongJobs = insists && held.jobs.stream().anyMatch(Claim::isCallers);
        for (Claim job : held.jobs) {
            if (job.mayHaveWritten() && !Locks.waitsForCaller(job.holder.thread())) {
                Activity activity = job.activity(attributes.frames, shape);
                if (amongJobs ? !overdue && activity.locking() == Evidence.CERTAIN : activity.holdsBack(suspects, !overdue)) {
                    return true;
                }
            }
        }
        boolean delegates = !blocked && writers.stream().anyMatch(claim -> Progress.mayAwaitWorker(claim.holder.thread()));
        return (delegates || held.escaped) && byWorker(!delegates || overdue);
    }

    private Shape shape() {
        return Shape.of(held.value, sample.parts());
    }
}
