package io.github.sessnode.internal.locks;

import java.time.Duration;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;

/** A thread that serves no request. A look at its stack is costly, so it is taken only if the thread has moved, and is rationed. */
final class Worker {
    private static final long STEP_MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

    final Thread thread;
    final Ration looks = new Ration(Duration.ofSeconds(1));
    private volatile Sighting last;
    /** The thread waits for its next task on the object with this identity hash. That is 0 while it is unknown. */
    private volatile int queue;
    private volatile Asking asking;
    private volatile long steppingUntilNanos = System.nanoTime();

    private record Asking(String className, long nanos) {
    }

    Worker(Thread thread) {
        this.thread = thread;
        last = Sighting.idle(this, -1);
    }

    Sighting lastSighting() {
        return last;
    }

    /** Reports whether only a look can tell where the thread is. A thread that is back at its queue is noted as idle without one. */
    boolean hasMoved() {
        long cpuNanos = Progress.cpuNanosOf(thread);
        if (last.isCurrentAt(cpuNanos)) {
            return false;
        }
        // In Java 17, a thread of a ForkJoinPool keeps its blocker while it runs a task, so a sleep would look like the queue.
        boolean isIdle = queue != 0 && blocker() == queue && (!(thread instanceof ForkJoinWorkerThread member)
                || thread.getState() == Thread.State.WAITING || member.getPool().getActiveThreadCount() == 0);
        if (isIdle) {
            last = Sighting.idle(this, cpuNanos);
        }
        return !isIdle;
    }

    /** Begins a look. The result takes the place that was found. */
    BiConsumer<Place, LockFrames> beginLook() {
        long cpuNanos = Progress.cpuNanosOf(thread);
        int blocker = blocker();
        return (place, frames) -> {
            if (place.frames().isEmpty() && blocker != 0 && blocker == blocker()) {
                queue = blocker;
            }
            Sighting found = Sighting.at(this, cpuNanos, place, frames);
            if (last.mayHoldLock() && !found.mayHoldLock() && !place.frames().isEmpty()) {
                steppingUntilNanos = System.nanoTime() + STEP_MAX_NANOS;
            }
            last = found;
        };
    }

    /** Reports whether the thread has lately freed a lock in the course of a task. */
    boolean worksInSteps() {
        return System.nanoTime() - steppingUntilNanos < 0;
    }

    void noteAsking(Object value) {
        asking = new Asking(value.getClass().getName(), System.nanoTime());
    }

    boolean hasAskedSince(long nanos, Object likeValue) {
        Asking known = asking;
        return known != null && known.nanos - nanos >= 0 && known.className.equals(likeValue.getClass().getName());
    }

    private int blocker() {
        return System.identityHashCode(LockSupport.getBlocker(thread));
    }
}
