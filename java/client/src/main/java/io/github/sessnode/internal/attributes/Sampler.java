package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.attributes.Snapshot.Stage;
import io.github.sessnode.internal.attributes.Strangers.Verdict;
import io.github.sessnode.internal.locks.Locks;
import io.github.sessnode.internal.locks.Progress;
import java.io.NotSerializableException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Finds a state of one mutable object that is not from the middle of an update. We cannot know which lock guards the object, so the
 * rule is to serialize it while no other request has it. That is the usual case, and needs no waiting.
 *
 * <p>If the object is shared and has changed, only the requests that {@linkplain Claim may have changed it} matter, and the sampler waits
 * for those. A long poll must not keep a change from other servers, so a state is also accepted if it stays the same for a while and none
 * of them may hold a lock. Failing that, the object is left to the last request that has it. If new requests keep the object changing, the
 * sampler closes the {@link Admission}.
 */
final class Sampler {
    static final long WAIT_MAX_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int INTERVAL_MILLIS = 10;
    private static final int ROUNDS_MAX = 200;
    private static final int VERIFICATIONS_MAX = 4;

    private final Attributes attributes;
    private final Holder holder;
    private final Change change;
    private final Held held;
    private final boolean callerHoldsLock;
    private final boolean callerHoldsValue;
    private final Stage stage;
    private final Strangers strangers;

    private long startNanos;
    private int verifications;
    /** The previous sample, or null if there was none or a lock was held after it. */
    private Sample last;
    private long sameSinceNanos;
    private boolean lockSeen;
    private boolean callerObserved;
    private boolean callerMayUpdate;
    private boolean closedAdmission;

    /**
     * Who else may change an object.
     *
     * @param requests the claims of the other running requests
     * @param lent whether code outside any request has it
     */
    record Sharing(List<Claim> requests, boolean lent, long handouts, byte[] baseline, long storedTick, long tick) {
        boolean isNone() {
            return requests.isEmpty() && !lent;
        }

        boolean mayEndSoon() {
            return !requests.isEmpty() && !lent && requests.stream().allMatch(claim -> claim.holder.ageNanos() < WAIT_MAX_NANOS);
        }
    }

    /** What follows from one sample. */
    private enum Step {
        ACCEPT,
        /** A running request will commit the object. */
        SKIP,
        /** Any later commit must try again. */
        POSTPONE,
        /** The commit has waited for a job, so its earlier samples say nothing. */
        START_OVER,
        /** The object is locked or changing. */
        BUSY,
        /** Another sample is needed. */
        REPEAT
    }

    private Sampler(Attributes attributes, Holder holder, Change change, boolean callerHoldsLock, Stage stage) {
        this.stage = stage;
        // A streaming request's own locks were examined before, but not those of a job that writes to its response.
        callerMayUpdate = stage == Stage.ANSWERING || stage == Stage.CONTINUING
                || stage == Stage.STREAMING && !holder.threads.contains(Thread.currentThread());
        this.attributes = attributes;
        this.holder = holder;
        this.change = change;
        this.held = change.held;
        this.callerHoldsLock = callerHoldsLock;
        callerHoldsValue = Thread.holdsLock(held.value);
        strangers = new Strangers(attributes, holder, change, stage);
    }

    /** Returns the state to store, or null if the object is left to a later commit. */
    static Sample sample(Attributes attributes, Holder holder, Change change, boolean callerHoldsLock, Stage stage) {
        Held held = change.held;
        Sharing first = attributes.sharing(holder, change);
        if (first.isNone() && first.baseline() != null && !held.postponed // Most objects were only read, and need no search.
                && attributes.serializer.matches(held.value, first.baseline()) && held.handouts == first.handouts()) {
            change.sampledTick = first.tick();
            return Sample.of(first.baseline());
        }
        Sampler sampler = new Sampler(attributes, holder, change, callerHoldsLock, stage);
        List<Claim> ownJobs = holder == null ? held.callersJobs().toList() : List.of();
        ownJobs.forEach(Claim::beginCommit);
        try {
            return sampler.search(first);
        } finally {
            ownJobs.forEach(job -> job.isSetting = false);
            if (sampler.closedAdmission) {
                attributes.admission.reopen();
            }
        }
    }

    private Sample search(Sharing first) {
        startNanos = System.nanoTime();
        last = null;
        for (int round = 0; round <= ROUNDS_MAX; round++) {
            Sharing sharing = round == 0 ? first : attributes.sharing(holder, change);
            if (sharing.storedTick() > first.tick()) { // A parallel commit has stored a state that includes the caller's changes.
                change.sampledTick = sharing.storedTick();
                return Sample.of(sharing.baseline());
            }
            change.sampledTick = sharing.tick();
            Sample sample = sharing.isNone() || callerHoldsValue ? direct() : observe(sharing);
            switch (examine(sample, sharing)) {
                case ACCEPT:
                    return accept(sample);
                case SKIP:
                    return null;
                case POSTPONE:
                    return postpone();
                case START_OVER:
                    return search(attributes.sharing(holder, change));
                case BUSY:
                    holdBackNewRequests(first, sharing);
                    if (round > 0 && hasWaitedEnough(sharing)) {
                        return giveUp(sharing);
                    }
                    break;
                default:
                    break;
            }
            if (round > 0 && round < ROUNDS_MAX && !sharing.isNone()) {
                Probe.await(new CompletableFuture<>(), INTERVAL_MILLIS);
            }
        }
        return postpone();
    }

    /** Decides on a sample, which is null if a lock has held it up. */
    private Step examine(Sample sample, Sharing sharing) {
        if (sample == null) {
            if (sharing.isNone()) {
                return stage.awaitsJobs() ? Step.POSTPONE : Step.SKIP;
            }
            return isLeftToOthers(null, sharing) ? Step.SKIP : examineShared(null, sharing);
        }
        boolean harmless = isHarmless(sample, sharing);
        if (callerHoldsValue) {
            return !harmless && isUnfinished(sample) ? Step.SKIP : Step.ACCEPT;
        }
        if (harmless) {
            return !sharing.isNone() || held.handouts == sharing.handouts() ? Step.ACCEPT : Step.REPEAT;
        }
        if (isLeftToOthers(sample, sharing) || isUnfinished(sample)) {
            return Step.SKIP;
        }
        return isLeftToJob(sample) ? Step.POSTPONE : examineChange(sample, sharing);
    }

    private Step examineChange(Sample sample, Sharing sharing) {
        boolean doubtful = strangers.mayHaveChanged(sample);
        return switch (doubtful ? strangers.judge(sample) : Verdict.CLEAR) {
            case WAITED -> Step.START_OVER;
            case DEFERRED -> Step.SKIP;
            case UNFINISHED -> {
                attributes.lend(held);
                yield Step.POSTPONE;
            }
            case CLEAR -> {
                if (!sharing.isNone()) {
                    yield examineShared(sample, sharing);
                }
                yield (!doubtful || verify(sample, sharing)) && held.handouts == sharing.handouts() ? Step.ACCEPT : Step.REPEAT;
            }
        };
    }

    private Step examineShared(Sample sample, Sharing sharing) {
        boolean steady = note(sample);
        if (steady && hasSettled(sample, sharing)) {
            return Step.ACCEPT;
        }
        return steady && !lockSeen ? Step.REPEAT : Step.BUSY;
    }

    /** A job may itself hold the lock that stops the probe, and no request would store its value later. */
    private Sample giveUp(Sharing sharing) {
        Sample sample = insists() && sharing.requests().isEmpty() && !lockSeen ? direct() : null;
        return sample == null ? postpone() : accept(sample);
    }

    private void holdBackNewRequests(Sharing first, Sharing sharing) {
        if (!closedAdmission && sharing.handouts() != first.handouts() && !sharing.requests().isEmpty()) {
            closedAdmission = true;
            attributes.admission.close();
        }
    }

    private boolean hasWaitedEnough(Sharing sharing) {
        return held.postponed && !insists() && !sharing.mayEndSoon() || System.nanoTime() - startNanos > WAIT_MAX_NANOS;
    }

    /**
     * Samples an object on this thread, or returns null if another keeps its monitor. Until the application's code has returned, this
     * thread may hold a lock that the other one needs, such as that of Spring's SseEmitter. So it must not block on the monitor.
     */
    private Sample direct() {
        OwnMonitor monitor = new OwnMonitor(attributes.serializer, held);
        if (stage == Stage.FINISHED) {
            return monitor.sampleInside();
        }
        Sample sample = monitor.sampleRegardless();
        if (callerHoldsLock || callerHoldsValue || Arrays.equals(sample.bytes(), held.baseline) || !strangers.mayHoldMonitor()) {
            return sample;
        }
        Sample confirmed = monitor.confirm(sample);
        while (confirmed == null && stage.awaitsJobs() && System.nanoTime() - startNanos < JobWait.WAIT_MAX_NANOS
                && (holder != null || !held.postponed)) {
            Probe.await(new CompletableFuture<>(), INTERVAL_MILLIS);
            confirmed = monitor.confirm(sample);
        }
        return confirmed;
    }

    /** Reports whether a request has never got the object, and the job that got it last is visibly in the middle of an update. */
    private boolean isLeftToJob(Sample sample) {
        return holder != null && change.claim == null && !change.explicit && updates(sample).byLastJob();
    }

    /** Reports whether the caller itself is halfway through an update, which its next commit will store. It looks only once. */
    private boolean isUnfinished(Sample sample) {
        if (!callerMayUpdate || held.baseline == null || Arrays.equals(sample.bytes(), held.baseline)) {
            return false;
        }
        callerMayUpdate = false;
        return !attributes.isSetAgain(holder, change) && updates(sample).byCaller();
    }

    /** Reports whether a change can be stored. If a stranger holds the lock of the object or keeps changing it, it counts as lent. */
    private boolean verify(Sample sample, Sharing sharing) {
        boolean keepsChanging = verifications >= VERIFICATIONS_MAX;
        if (attributes.canHoldBack(held) && (updates(sample).isLocked() || keepsChanging) && held.handouts == sharing.handouts()
                && updates(sample).byStranger(thread -> strangers.mayHaveWritten(thread, sample))) {
            attributes.lend(held);
            return false;
        }
        // This comes last, because an update may have ended just before its lock or its thread was examined.
        boolean steady = sample.bytes() != null && attributes.serializer.matches(held.value, sample.bytes())
                || sample.agreesWith(direct());
        verifications += steady ? 0 : 1;
        return steady || keepsChanging;
    }

    private static boolean isHarmless(Sample sample, Sharing sharing) {
        return sample.failure() instanceof NotSerializableException
                || sample.bytes() != null && Arrays.equals(sample.bytes(), sharing.baseline());
    }

    /** Samples a shared object. Only the first sample says something about the caller, which runs our code from then on. */
    private Sample observe(Sharing sharing) {
        List<Claim> claims = Stream.concat(sharing.requests().stream(), Stream.ofNullable(callerObserved ? null : change.claim)).toList();
        Sample sample = new Observer(attributes, change.entry, held).sample(claims);
        callerObserved |= sample != null;
        return sample;
    }

    /** Reports whether a state that has stayed the same can be stored. If a thread may be updating it, this sets {@link #lockSeen}. */
    private boolean hasSettled(Sample sample, Sharing sharing) {
        List<Claim> writers = sharing.requests().stream().filter(Claim::mayHaveWritten).toList();
        // Requests that wait for the caller's lock cannot go on, so more time would tell nothing about them.
        boolean blocked = writers.stream().allMatch(claim -> Locks.waitsForCaller(claim.holder.thread()));
        boolean quiet = blocked || System.nanoTime() - sameSinceNanos >= QUIET_NANOS
                // A progress counter is never quiet for long. A pause will do if the writers' stacks show all that they are doing.
                || System.nanoTime() - startNanos >= 2 * QUIET_NANOS
                        && writers.stream().noneMatch(claim -> Progress.mayAwaitWorker(claim.holder.thread()));
        lockSeen = (quiet || held.postponed) && updates(sample).byOthers(writers, change.claim, blocked, insists());
        if (!quiet || lockSeen) {
            return false;
        }
        // An update may have ended just before the threads were examined, and the next may have reached the same state.
        lockSeen = !sample.agreesWith(observe(sharing)) || updates(sample).byOthers(writers, change.claim, blocked, insists());
        return !lockSeen;
    }

    private Updates updates(Sample sample) {
        return new Updates(attributes, held, sample);
    }

    /** Reports whether a job has set the value, and expects it to be stored when that call returns. */
    private boolean insists() {
        return holder == null && change.explicit;
    }

    /** Reports whether another request will store the object, which this one has not changed or has found locked all along. */
    private boolean isLeftToOthers(Sample sample, Sharing sharing) {
        Claim own = change.claim;
        if (own == null || sharing.requests().isEmpty()) {
            return false;
        }
        if (sample == null) {
            return own.first != null && own.first.isStuck();
        }
        return !own.mayHaveWritten() && sharing.requests().stream().anyMatch(Claim::mayHaveWritten);
    }

    /** Remembers a sample, which may be null, and reports whether the object has stayed the same and unlocked. */
    private boolean note(Sample sample) {
        lockSeen = sample != null && updates(sample).isLocked();
        boolean steady = sample != null && !lockSeen && sample.agreesWith(last);
        if (!steady) {
            sameSinceNanos = System.nanoTime();
        }
        last = lockSeen ? null : sample;
        return steady;
    }

    private Sample accept(Sample sample) {
        strangers.acquit(sample);
        held.postponed = false;
        return sample;
    }

    private Sample postpone() {
        if (change.claim != null && change.claim.mayHaveWritten()) {
            attributes.keepIfSet(holder, change);
        }
        if (!held.postponed) {
            held.postponedSinceNanos = System.nanoTime();
            held.postponed = true;
        }
        return null;
    }
}
