package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.attributes.Strangers.Verdict;
import io.github.sessnode.internal.locks.Evidence;
import io.github.sessnode.internal.locks.Patience;
import io.github.sessnode.internal.locks.Shape;
import io.github.sessnode.internal.locks.Sighting;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One commit's wait for {@link Strangers} that may be updating its object. If the wait runs out, the change is either half of a job's
 * update, which must not be stored, or the request's own, which must be. What the page has done before decides between the two.
 */
final class JobWait {
    static final long WAIT_MAX_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** A wait is this short if the job is probably reporting its status, or if the page's long waits have not helped. */
    private static final long SHORT_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int INTERVAL_MILLIS = 20;

    private final Attributes attributes;
    private final Holder holder;
    private final Change change;
    private final Held held;
    private final Patience patience;
    private final String page;
    /** Whether the page may take the whole wait. */
    private final boolean isPatient;
    /** Whether the change counts as the job's when the wait runs out. */
    private final boolean blamesJob;

    /** A state that a page has left to a job. If it is later stored as it was, it was the page's own. */
    record Doubt(String page, Sample sample) {
    }

    /** Waits for jobs that began before the request are counted separately, because they do not tell whether the page starts any. */
    JobWait(Attributes attributes, Holder holder, Change change, boolean beganDuringRequest) {
        this.attributes = attributes;
        this.holder = holder;
        this.change = change;
        held = change.held;
        patience = attributes.workers.patience();
        page = (beganDuringRequest ? "" : "beside an earlier job/") + holder.page();
        isPatient = patience.waits(page);
        blamesJob = isPatient && beganDuringRequest && attributes.canHoldBack(held) && !patience.isWriter(page);
    }

    /** Leaves the wait to the request's next commit, unless the page has waited long in vain. */
    Verdict defer() {
        return isPatient ? Verdict.DEFERRED : warn(Verdict.CLEAR);
    }

    /** Waits until the suspects have finished the updates during which a sample was taken. */
    Verdict await(List<Sighting> suspects, Sample sample, Shape shape) {
        long limitNanos = !isPatient || blamesJob && patience.wasOutlasted(page) ? SHORT_WAIT_NANOS : WAIT_MAX_NANOS;
        if (holder.waitedNanos >= limitNanos) {
            return blamesJob ? leaveToJob(sample) : warn(Verdict.CLEAR);
        }
        Observer observer = new Observer(attributes, change.entry, held);
        List<Sighting> updating = suspects;
        long storedTick = held.storedTick;
        boolean isStatus = suspects.stream().allMatch(sighting -> sighting.publishes(shape));
        boolean changedAlone = false;
        Sampler.Sharing sharing = attributes.sharing(holder, change);
        Sample last = observer.sample(List.of());
        while (!updating.isEmpty() && holder.waitedNanos < limitNanos) {
            long startNanos = System.nanoTime();
            Probe.await(new CompletableFuture<>(), INTERVAL_MILLIS);
            boolean suspicionCounts = attributes.canHoldBack(held)
                    && (changedAlone || !isStatus || holder.waitedNanos < SHORT_WAIT_NANOS);
            updating = held.storedTick != storedTick ? List.of()
                    : attributes.workers.stillUpdating(updating, shape, suspicionCounts ? Evidence.POSSIBLE : Evidence.CERTAIN);
            Sampler.Sharing nextSharing = attributes.sharing(holder, change);
            Sample next = observer.sample(List.of());
            changedAlone |= last != null && next != null && !next.agreesWith(last)
                    && sharing.requests().isEmpty() && held.handouts == sharing.handouts();
            sharing = nextSharing;
            last = next;
            holder.waitedNanos += System.nanoTime() - startNanos;
            if (changedAlone && attributes.canHoldBack(held) && (held.postponed || holder.waitedNanos > Sampler.WAIT_MAX_NANOS)
                    && !attributes.workers.stillUpdating(updating, shape, Evidence.POSSIBLE).isEmpty()) {
                return Verdict.UNFINISHED;
            }
        }
        if (!updating.isEmpty()) {
            return blamesJob ? leaveToJob(sample) : storeRegardless();
        }
        boolean hasHelped = !sample.agreesWith(last);
        if (hasHelped || isPatient && holder.waitedNanos > SHORT_WAIT_NANOS) {
            patience.noteWait(page, hasHelped);
        }
        return Verdict.WAITED;
    }

    private Verdict storeRegardless() {
        if (isPatient) {
            patience.noteStoredRegardless(page, !attributes.canHoldBack(held));
        }
        return warn(Verdict.WAITED);
    }

    private Verdict leaveToJob(Sample sample) {
        patience.noteOutlasted(page);
        held.doubt = new Doubt(page, sample);
        return Verdict.UNFINISHED;
    }

    private Verdict warn(Verdict verdict) {
        attributes.workers.warn("attribute \"" + Names.visible(change.entry.name) + "\" is stored although a job may be in the middle of "
                + "updating it; let jobs synchronize on the value" + (attributes.canHoldBack(held) ? " or get it with getAttribute" : ""));
        return verdict;
    }
}
