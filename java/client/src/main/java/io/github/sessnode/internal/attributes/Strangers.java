package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.Census;
import io.github.sessnode.internal.locks.Evidence;
import io.github.sessnode.internal.locks.Locks;
import io.github.sessnode.internal.locks.Place;
import io.github.sessnode.internal.locks.Shape;
import io.github.sessnode.internal.locks.Sighting;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Keeps one commit from storing the unfinished update of a stranger, which is a job that was given an object and never asked the session
 * for it. A stack shows the types that a job writes, but not the objects, so it may belong to another user. A job is therefore suspected
 * only if the object has changed while no request had it, or if the job's update began during the request.
 *
 * <p>A wrong suspicion must not cost a request its change. So a request that may have changed the object only waits for the job, and the
 * object is left to a later commit only if it has provably changed without the request.
 */
final class Strangers {
    private static final long WAIT_MAX_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** A job that only seems to hold a lock, and writes to a value that guards itself, is probably reporting its status. */
    private static final long STATUS_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    /** A job may have got its object this long before the request began, and taken its lock only later. */
    private static final long ASKING_LEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int INTERVAL_MILLIS = 20;

    private final Attributes attributes;
    private final Holder holder;
    private final Change change;
    private final Held held;
    private Sample judged;

    enum Verdict {
        /** No stranger seems to be updating the object. */
        CLEAR,
        /** The commit has waited for a stranger, and needs a new sample. */
        WAITED,
        /** The object must be left to a later commit. */
        UNFINISHED
    }

    Strangers(Attributes attributes, Holder holder, Change change) {
        this.attributes = attributes;
        this.holder = holder;
        this.change = change;
        held = change.held;
    }

    /**
     * Finds out, before a request gets an object, whether a stranger has changed it. That takes a sample only while some job is busy.
     *
     * @param isFirst whether no other request had the object when the claim was made
     */
    static void admit(Attributes attributes, Entry entry, Claim claim, boolean isFirst) {
        Held held = claim.held;
        Census census = claim.holder.census;
        if (census == null || !census.hasLocks() && held.strangers.isEmpty() || held.baseline == null || held.handouts == 1) {
            return;
        }
        if (claim.first == null && (held.shape == null || !held.strangers.isEmpty() || !census.updating(held.shape).isEmpty())) {
            new Observer(attributes, entry, held).admit(claim);
        }
        Sample found = claim.first == null ? null : claim.first.await();
        if (found == null || isLentDuring(claim.holder, held)) {
            return;
        }
        Shape shape = Shape.of(held.value, found.parts());
        held.shape = shape;
        if (isFirst && !held.postponed && !Arrays.equals(found.bytes(), held.baseline)) {
            suspectUnlessKnown(held, census.updating(shape));
        }
    }

    /** Reports whether any stranger can have had a part in a change. A new value is never held back, nor is one that a job has set. */
    boolean mayHaveChanged(Sample sample) {
        if (!attributes.commitsLater || held.baseline == null || change.claim == null && change.explicit
                || sample.failure() instanceof TooLargeException) {
            return false;
        }
        if (!held.strangers.isEmpty()) {
            return true;
        }
        if (holder == null || isLentDuring(holder, held)) {
            return false;
        }
        Census census = holder.census;
        return isOnlyOfJobs() || isAsFound(sample) || census != null && (census.hasCarriers() || !census.isCurrent());
    }

    /** Judges a state that differs from the stored one, and may wait for that. */
    Verdict judge(Sample sample) {
        if (sample.agreesWith(judged)) {
            return Verdict.CLEAR;
        }
        judged = sample;
        Shape shape = Shape.of(held.value, sample.parts());
        if (isOnlyOfJobs() && !isLentDuring(holder, held)) {
            suspectUnlessKnown(held, attributes.workers.current().updating(shape));
        } else if (change.claim != null && holder.census != null) {
            suspect(held, newcomers(shape));
        }
        List<Sighting> updating = held.strangers.isEmpty() ? List.of() : stillUpdating(held.strangers, shape, Evidence.POSSIBLE);
        if (updating.isEmpty()) {
            return Verdict.CLEAR;
        }
        if (!change.explicit && !isLentDuring(holder, held) && (change.claim == null || isAsFound(sample))) {
            return Verdict.UNFINISHED;
        }
        // The sampler respects a lock of this session or this value by itself.
        boolean waits = holder.waitedNanos < WAIT_MAX_NANOS && !new Updates(attributes, held, sample).isLocked();
        return waits ? await(updating, shape) : Verdict.CLEAR;
    }

    /** Reports whether a worker can have made the change in a sample. One that has rested all through the request usually has not. */
    boolean mayHaveWritten(Thread thread, Sample sample) {
        return holder == null || holder.census == null || !holder.census.hasRested(thread) || isAsFound(sample)
                || held.strangers.stream().anyMatch(stranger -> stranger.thread() == thread);
    }

    private boolean isAsFound(Sample sample) {
        return change.claim != null && change.claim.first != null && sample.agreesWith(change.claim.first.await());
    }

    /** Reports whether a request commits a lent object that no request has, and in which none has left a change. */
    private boolean isOnlyOfJobs() {
        return holder != null && change.claim == null && !held.postponed && !attributes.hasOtherClaim(holder, change.entry, held);
    }

    /** Returns the workers whose update has begun during the request. */
    private List<Sighting> newcomers(Shape shape) {
        List<Sighting> updating = attributes.workers.current().updating(shape);
        if (updating.isEmpty() || !attributes.workers.patience().waits(holder.page())
                || updating.stream().anyMatch(sighting -> isKnownJob(held, sighting))) {
            return List.of();
        }
        List<Thread> earlier = holder.census.updating(shape).stream().map(Sighting::thread).toList();
        return updating.stream().filter(sighting -> !earlier.contains(sighting.thread())
                && !sighting.hasAskedSince(holder.startNanos - ASKING_LEAD_NANOS, held.value)).toList();
    }

    private Verdict await(List<Sighting> suspects, Shape shape) {
        Observer observer = new Observer(attributes, change.entry, held);
        List<Sighting> updating = suspects;
        long storedTick = held.storedTick;
        boolean changedAlone = false;
        while (!updating.isEmpty() && holder.waitedNanos < WAIT_MAX_NANOS && held.storedTick == storedTick) {
            long startNanos = System.nanoTime();
            Sampler.Sharing sharing = attributes.sharing(holder, change);
            Sample before = observer.sample(List.of());
            Probe.await(new CompletableFuture<>(), INTERVAL_MILLIS);
            Sample after = observer.sample(List.of());
            changedAlone |= before != null && after != null && !after.agreesWith(before)
                    && sharing.requests().isEmpty() && held.handouts == sharing.handouts();
            boolean suspicionCounts = changedAlone || !shape.guardsItself() || holder.waitedNanos < STATUS_WAIT_NANOS;
            updating = stillUpdating(updating, shape, suspicionCounts ? Evidence.POSSIBLE : Evidence.CERTAIN);
            holder.waitedNanos += System.nanoTime() - startNanos;
            if (changedAlone && !updating.isEmpty() && (held.postponed || holder.waitedNanos > Sampler.WAIT_MAX_NANOS)) {
                return Verdict.UNFINISHED;
            }
        }
        attributes.workers.patience().noteWait(holder.page(), !judged.agreesWith(observer.sample(List.of())));
        return Verdict.WAITED;
    }

    private List<Sighting> stillUpdating(List<Sighting> earlier, Shape shape, Evidence leastLocking) {
        return attributes.workers.lookAgain(earlier).stream().filter(sighting -> sighting.isUpdating(shape, leastLocking)
                && !sighting.isShowingProgress(shape) && !Locks.waitsForCaller(sighting.thread())).toList();
    }

    /** A job that gets the object during a request may work for it, and then its change counts as that of the request. */
    private static boolean isLentDuring(Holder holder, Held held) {
        Entry.Loan loan = held.lastLoan;
        return holder != null && loan != null && loan.nanos() - holder.startNanos >= 0;
    }

    private static boolean isKnownJob(Held held, Sighting sighting) {
        return jobsOn(held, sighting).anyMatch(job -> job.place() != Place.NOWHERE);
    }

    private static Stream<Claim> jobsOn(Held held, Sighting sighting) {
        return held.jobs.stream().filter(job -> job.holder.thread() == sighting.thread());
    }

    /** Blames a change that no request has made. If a job has got the object since it was stored, other threads are not suspected. */
    private static void suspectUnlessKnown(Held held, List<Sighting> updating) {
        Entry.Loan loan = held.lastLoan;
        boolean isExplained = loan != null && loan.tick() >= held.storedTick;
        if (updating.stream().noneMatch(sighting -> isKnownJob(held, sighting))) {
            suspect(held, updating.stream().filter(sighting -> !isExplained || jobsOn(held, sighting).findAny().isPresent()).toList());
        }
    }

    private static void suspect(Held held, List<Sighting> sightings) {
        for (Sighting sighting : sightings) {
            sighting.keepWatching();
            synchronized (held) {
                Stream<Sighting> others = held.strangers.stream()
                        .filter(other -> other.thread() != sighting.thread() && other.thread().isAlive());
                held.strangers = Stream.concat(others, Stream.of(sighting)).toList();
            }
        }
    }
}
