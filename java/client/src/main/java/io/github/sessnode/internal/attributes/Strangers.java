package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.Census;
import io.github.sessnode.internal.locks.Evidence;
import io.github.sessnode.internal.locks.Patience;
import io.github.sessnode.internal.locks.Place;
import io.github.sessnode.internal.locks.Shape;
import io.github.sessnode.internal.locks.Sighting;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps one commit from storing the unfinished update of a stranger, which is a job that was given an object and never asked the session
 * for it. A stack shows the types that a job writes, but not the objects, so it may belong to another user. A job is therefore suspected
 * only if the object has changed while no request had it, or if the job's update began during the request.
 *
 * <p>A wrong suspicion must not cost a request its change. So the object is left to a later commit at once only if it has provably
 * changed without the request. Otherwise the request {@linkplain JobWait waits} for the job.
 */
final class Strangers {
    /** A job may have got its object this long before the request began, and taken its lock only later. */
    private static final long ASKING_LEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Attributes attributes;
    private final Holder holder;
    private final Change change;
    private final Held held;
    private final Snapshot.Stage stage;
    private Sample judged;
    private Sample firstDoubted; // This is null unless a suspect was updating during one of the samples.

    enum Verdict {
        /** No stranger seems to be updating the object. */
        CLEAR,
        /** The commit has waited for a stranger, and needs a new sample. */
        WAITED,
        /** The request's next commit decides. */
        DEFERRED,
        /** The object must be left to a later commit. */
        UNFINISHED
    }

    /** The suspects that were seen outside any update while the object was in one state, which therefore is not half of theirs. */
    record Cleared(Sample sample, Set<Thread> threads) {
    }

    Strangers(Attributes attributes, Holder holder, Change change, Snapshot.Stage stage) {
        this.stage = stage;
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
        if (claim.holder.census == null || !attributes.canHoldBack(held) || held.handouts == 1) {
            return;
        }
        Census census = attributes.workers.recent();
        if (!census.hasCandidates() && held.strangers.isEmpty()) {
            return;
        }
        if (claim.first == null && (held.shape == null || !held.strangers.isEmpty() || !census.candidates(held.shape).isEmpty())) {
            new Observer(attributes, entry, held).admit(claim);
        }
        Sample found = claim.first == null ? null : claim.first.await();
        if (found == null || isLentDuring(claim.holder, held)) {
            return;
        }
        Shape shape = Shape.of(held.value, found.parts());
        held.shape = shape;
        if (isFirst && !held.postponed && !Arrays.equals(found.bytes(), held.baseline)) {
            suspectUnlessKnown(held, updatingNow(attributes, shape, census.candidates(shape)));
        }
    }

    /** Reports whether any stranger can have had a part in a change. A value that a job has set is taken as it is. */
    boolean mayHaveChanged(Sample sample) {
        if (change.claim == null && change.explicit || sample.failure() instanceof TooLargeException) {
            return false;
        }
        if (!attributes.canHoldBack(held)) {
            return change.claim != null && haveWorkersMoved();
        }
        return !held.strangers.isEmpty()
                || holder != null && !isLentDuring(holder, held) && (isOnlyOfJobs() || isAsFound(sample) || haveWorkersMoved());
    }

    /** Reports whether a stranger may hold the object's monitor. An object that is new to this server needs a busy worker for that. */
    boolean mayHoldMonitor() {
        return attributes.canHoldBack(held) || holder == null || holder.census == null || holder.census.hasCandidates()
                || haveWorkersMoved();
    }

    /** Judges a state that differs from the stored one, and may wait for that. */
    Verdict judge(Sample sample) {
        if (sample.agreesWith(judged)) {
            return Verdict.CLEAR;
        }
        judged = sample;
        Shape shape = Shape.of(held.value, sample.parts());
        List<Sighting> newcomers = change.claim == null || holder.census == null ? List.of() : newcomers(shape);
        List<Sighting> updating = attributes.canHoldBack(held) ? suspects(newcomers, sample, shape) : worthAWait(newcomers, shape);
        if (updating.isEmpty()) {
            return Verdict.CLEAR;
        }
        firstDoubted = firstDoubted == null ? sample : firstDoubted;
        if (!held.strangers.isEmpty()) {
            if (!change.explicit && !isLentDuring(holder, held) && (change.claim == null || isAsFound(sample))) {
                return Verdict.UNFINISHED;
            }
            if (new Updates(attributes, held, sample).isLocked()) {
                return Verdict.CLEAR; // The sampler respects a lock of this session or this value by itself.
            }
        }
        boolean allAreNew = threadsOf(newcomers).containsAll(threadsOf(updating));
        JobWait wait = new JobWait(attributes, holder, change, allAreNew);
        return stage.awaitsJobs() ? wait.await(updating, sample, shape) : wait.defer();
    }

    /** Ends all suspicions when a state is accepted, and notes the pages that have turned out to make their changes themselves. */
    void acquit(Sample sample) {
        Patience patience = attributes.workers.patience();
        JobWait.Doubt doubt = held.doubt;
        if (doubt != null && sample.agreesWith(doubt.sample())) {
            patience.noteWriter(doubt.page());
        }
        if (change.claim != null && attributes.canHoldBack(held) && !held.postponed && !Arrays.equals(sample.bytes(), held.baseline)
                && (firstDoubted == null || sample.agreesWith(firstDoubted))) {
            patience.noteWriter(holder.page());
        }
        held.doubt = null;
        held.cleared = null;
        held.strangers = List.of();
        if (held.shape != null) {
            held.shape = Shape.of(held.value, sample.parts());
        }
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

    private boolean haveWorkersMoved() {
        return holder.census != null && attributes.workers.mayHaveGotWork(holder.census, attributes.offspring);
    }

    /** Returns the workers whose update may have begun during the request, unless they clearly work for another session. */
    private List<Sighting> newcomers(Shape shape) {
        List<Sighting> candidates = attributes.workers.currentFor(attributes.offspring).candidates(shape);
        if (candidates.isEmpty() || attributes.commitsLater && candidates.stream().anyMatch(sighting -> isKnownJob(held, sighting))) {
            return List.of();
        }
        Set<Thread> earlier = threadsOf(updating(holder.census.candidates(shape), shape).stream()
                .filter(sighting -> !sighting.mayBeInLaterStep()).toList());
        return updatingNow(attributes, shape, candidates.stream().filter(sighting -> !earlier.contains(sighting.thread())
                && (attributes.offspring.exists() || !sighting.worksForItsMaker(shape))
                && !sighting.hasAskedSince(holder.startNanos - ASKING_LEAD_NANOS, held.value)).toList());
    }

    /** Notes the suspects with the object, so that other commits respect them too, and returns those that are still updating. */
    private List<Sighting> suspects(List<Sighting> newcomers, Sample sample, Shape shape) {
        if (isOnlyOfJobs() && !isLentDuring(holder, held)) {
            suspectUnlessKnown(held, updatingNow(attributes, shape, attributes.workers.current().candidates(shape)));
        } else if (!newcomers.isEmpty() && attributes.workers.patience().waits(holder.page())) {
            suspect(held, newcomers);
        }
        List<Sighting> suspects = held.strangers.isEmpty() ? newcomers : held.strangers;
        return attributes.workers.stillUpdating(held.postponed ? uncleared(suspects, sample, shape) : suspects, shape, Evidence.POSSIBLE);
    }

    /** Drops each suspect that has finished an update without changing the object. The threads of a busy pool never all rest at once. */
    private List<Sighting> uncleared(List<Sighting> suspects, Sample sample, Shape shape) {
        Cleared known = held.cleared;
        Set<Thread> cleared = new HashSet<>(known != null && sample.agreesWith(known.sample()) ? known.threads() : Set.of());
        List<Sighting> open = suspects.stream().filter(suspect -> !cleared.contains(suspect.thread())).toList();
        Set<Thread> resting = threadsOf(attributes.workers.lookAgain(open).stream()
                .filter(sighting -> !sighting.isUpdating(shape, Evidence.POSSIBLE)).toList());
        if (cleared.addAll(resting) && sample.agreesWith(new Observer(attributes, change.entry, held).sample(List.of()))) {
            held.cleared = new Cleared(sample, cleared);
        }
        return open;
    }

    /** For an object that cannot be held back, only a certain lock counts. A new value that a job publishes to is its status. */
    private List<Sighting> worthAWait(List<Sighting> newcomers, Shape shape) {
        return attributes.workers.stillUpdating(newcomers, shape, Evidence.CERTAIN).stream()
                .filter(sighting -> held.baseline != null || !sighting.publishes(shape)).toList();
    }

    private static List<Sighting> updatingNow(Attributes attributes, Shape shape, List<Sighting> candidates) {
        return updating(attributes.workers.lookAgain(candidates), shape);
    }

    private static List<Sighting> updating(List<Sighting> sightings, Shape shape) {
        return sightings.stream().filter(sighting -> sighting.isUpdating(shape, Evidence.POSSIBLE)).toList();
    }

    private static Set<Thread> threadsOf(List<Sighting> sightings) {
        return sightings.stream().map(Sighting::thread).collect(Collectors.toSet());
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
