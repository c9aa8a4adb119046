package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.Activity;
import io.github.sessnode.internal.locks.LockFrames;
import io.github.sessnode.internal.locks.Place;
import io.github.sessnode.internal.locks.Progress;
import io.github.sessnode.internal.locks.Shape;
import io.github.sessnode.internal.locks.Stacks;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Says that a request or a job has a reference to a mutable object, and whether it may have changed the object. It has not if its thread
 * has rested between every two samples that differ. Any thread may use a claim.
 */
final class Claim {
    private static final long LOOK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    /** Requests that get an object within this time may take its lock in either order. */
    private static final long TOGETHER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    final Holder holder;
    final Held held;
    /** The sample that was tried when the request got the object. It is null if nobody else seemed to have the object then. */
    volatile Probe<Sample> first;
    /** Whether the object is still being examined, so that the application does not have it yet. */
    volatile boolean isPending;
    /** Whether a job has set the object since its last commit. */
    volatile boolean hasSet;
    /** Whether a job is committing what it has set. Its update has then ended, whatever locks it holds. */
    volatile boolean isSetting;

    private final long startNanos = System.nanoTime();
    /** The claim of a job counts only while its thread runs this task. It is null for a request. */
    private final Task task;
    /** The thread was last seen here while it had not changed the object. This is null if it never was. */
    private volatile Place readingAt;
    private volatile Look lastLook;

    // The monitor guards these fields. The first two describe the last sample, and are null without one.
    private byte[] state;
    private Progress progress;
    private boolean mayHaveWritten;
    private long innocentUntilNanos = startNanos;
    private volatile long notes;

    private record Look(Place place, long nanos) {
    }

    Claim(Holder holder, Held held, Task task) {
        this.holder = holder;
        this.held = held;
        this.task = task;
    }

    /** Notes the state in which the request gets the object, which is none of its doing. */
    synchronized void startFrom(Sample sample) {
        state = sample.bytes();
        progress = null;
        mayHaveWritten = false;
    }

    /** Begins an observation, which may include a look at the thread's stack. The result takes the sample that follows. */
    Consumer<Sample> observe(boolean mayLook) {
        Place place = mayLook && isWorthALook() && Stacks.spendSpareLook() ? look() : null;
        Progress before = Progress.of(holder.thread());
        long notesBefore = notes;
        return sample -> note(sample.bytes(), before, notesBefore, place);
    }

    /** Reports whether the last sample may contain a change of this request or job that is not stored yet. */
    synchronized boolean mayHaveWritten() {
        return mayHaveWritten || state == null;
    }

    /**
     * Reports whether another thread may be changing the object for this request. That is not assumed of a long poll, which had been
     * waiting without a change when the committing request got the object. The claim of that request may be null.
     */
    synchronized boolean mayHaveDelegated(Claim committer) {
        boolean wasWaiting = committer != null && committer.startNanos - startNanos > TOGETHER_NANOS
                && innocentUntilNanos - committer.startNanos >= 0;
        return !wasWaiting && Progress.mayAwaitWorker(holder.thread());
    }

    void beginCommit() {
        isSetting = hasSet;
        hasSet = false;
    }

    boolean wasLookedAt() {
        return lastLook != null;
    }

    /** Reports whether this is the claim of a task on the caller's thread. If so, the thread is no longer taken to have left the task. */
    boolean renew(Task callersTask) {
        boolean same = isCallers() && task.continuesIn(callersTask.method());
        if (same) {
            lastLook = null;
        }
        return same;
    }

    boolean isCallers() {
        return holder.thread() == Thread.currentThread();
    }

    Place place() {
        return placeOf(holder.thread());
    }

    private Place placeOf(Thread thread) {
        Place place = Place.of(thread);
        return task == null || task.continuesIn(place.task()) ? place : Place.NOWHERE;
    }

    /** Returns what the threads of this claim, apart from the caller's, are doing with the object. */
    Activity activity(LockFrames frames, Shape shape) {
        return holder.threads.stream().filter(thread -> thread != Thread.currentThread())
                .map(thread -> frames.activityAt(placeOf(thread), shape, readingAt, Progress.mayAwaitWorker(thread)))
                .reduce(Activity.NONE, Activity::and);
    }

    /** Reports whether the thread may run long enough to justify the cost of a look at its stack. */
    boolean isWorthALook() {
        Thread thread = holder.thread();
        Look last = lastLook;
        if (thread == null || isCallers()) {
            return false;
        }
        if (last != null) {
            return last.place != Place.NOWHERE && System.nanoTime() - last.nanos > LOOK_INTERVAL_NANOS;
        }
        Thread.State now = thread.getState();
        return now == Thread.State.WAITING || now == Thread.State.TIMED_WAITING || holder.ageNanos() > LOOK_INTERVAL_NANOS;
    }

    private Place look() {
        Place place = place();
        lastLook = new Look(place, System.nanoTime());
        return place;
    }

    private synchronized void note(byte[] sampled, Progress before, long notesBefore, Place place) {
        boolean isNewest = notes++ == notesBefore; // Otherwise a parallel observation may have seen a later change.
        if (isNewest && sampled != null && Arrays.equals(sampled, held.baseline)) {
            mayHaveWritten = false;
        } else if (!mayHaveWritten && (sampled == null || !Arrays.equals(sampled, state))) {
            mayHaveWritten = !Progress.of(holder.thread()).hasRestedSince(progress);
        }
        state = sampled;
        progress = before;
        if (!mayHaveWritten) {
            innocentUntilNanos = System.nanoTime();
            readingAt = place == null ? readingAt : place;
        }
    }
}
