package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.LockFrames;
import io.github.sessnode.internal.locks.Locking;
import io.github.sessnode.internal.locks.Place;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** Says that a request or a job has a reference to a mutable object. Its methods need no monitor. */
final class Claim {
    private static final long LOOK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    final Holder holder;
    final Held held;
    /** The object's state when the request got it. It is null if nobody else had the object then. */
    volatile Probe<Sample> before;

    /** The claim of a job counts only while its thread runs this task. It is null for a request. */
    private final String task;
    /** The thread was last seen here while it had not changed the object. This is null if it never was. */
    private volatile Place readingAt;
    private volatile Look lastLook;

    private record Look(Place place, long nanos) {
    }

    Claim(Holder holder, Held held, String task) {
        this.holder = holder;
        this.held = held;
        this.task = task;
    }

    /** Reports whether this is the claim of a task on the caller's thread. If so, the thread is no longer taken to have left the task. */
    boolean renew(String callersTask) {
        boolean same = holder.thread() == Thread.currentThread() && callersTask.equals(task);
        if (same) {
            lastLook = null;
        }
        return same;
    }

    Place place() {
        Place place = Place.of(holder.thread());
        return task == null || task.equals(place.task()) ? place : Place.NOWHERE;
    }

    /** Returns what the thread's stack shows. A long poll or an export is not suspect at a place where it has been seen only to read. */
    Locking locking(LockFrames frames) {
        Place place = place();
        Locking locking = frames.lockingAt(place);
        Place reading = readingAt;
        return locking == Locking.POSSIBLE && reading != null && place.frames().equals(reading.frames()) ? Locking.NONE : locking;
    }

    /** Reports whether the thread may run long enough to justify the cost of a {@link #look}. */
    boolean isWorthALook() {
        Thread thread = holder.thread();
        Look last = lastLook;
        if (thread == null || thread == Thread.currentThread()) {
            return false;
        }
        if (last != null) {
            return last.place != Place.NOWHERE && System.nanoTime() - last.nanos > LOOK_INTERVAL_NANOS;
        }
        Thread.State state = thread.getState();
        return state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING || holder.ageNanos() > LOOK_INTERVAL_NANOS;
    }

    /** Returns the thread's place, for {@link #noteState}. */
    Place look() {
        Place place = place();
        lastLook = new Look(place, System.nanoTime());
        return place;
    }

    /** Notes a sample, which may be null, that was taken after the thread was seen at a place. */
    void noteState(Place place, Sample sample) {
        Probe<Sample> got = before;
        if (sample != null && sample.bytes() != null
                && (Arrays.equals(sample.bytes(), held.baseline) || got != null && sample.agreesWith(got.await()))) {
            readingAt = place;
        }
    }
}
