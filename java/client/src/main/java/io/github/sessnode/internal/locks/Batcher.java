package io.github.sessnode.internal.locks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Lets the callers that arrive during a costly step share its next run, which one of them makes. Each result comes from a run that began
 * after the call, so it is as fresh as one of the caller's own.
 */
final class Batcher<I, R> {
    private final Duration waitMax;
    private final Function<List<I>, R> step;

    // The monitor guards these fields and the batches.
    private Batch next = new Batch();
    private int running;

    private final class Batch {
        final List<I> inputs = new ArrayList<>();
        boolean hasEnded;
        R result; // This stays null if the step throws.
    }

    /** The step must not return null, and must tolerate the parallel run of a caller whose wait has run out. */
    Batcher(Duration waitMax, Function<List<I>, R> step) {
        this.waitMax = waitMax;
        this.step = step;
    }

    R run(I input) {
        Batch batch;
        synchronized (this) {
            batch = next;
            batch.inputs.add(input);
            awaitTurnOrEnd(batch);
            if (batch.result != null) {
                return batch.result;
            }
            if (batch != next) { // Its run has failed or takes too long.
                batch = next;
                batch.inputs.add(input);
            }
            next = new Batch();
            running++;
        }
        R result = null;
        try {
            result = step.apply(batch.inputs);
            return result;
        } finally {
            end(batch, result);
        }
    }

    private synchronized void end(Batch batch, R result) {
        batch.result = result;
        batch.hasEnded = true;
        running--;
        notifyAll();
    }

    private void awaitTurnOrEnd(Batch batch) {
        long deadline = System.nanoTime() + waitMax.toNanos();
        boolean interrupted = false;
        while (running > 0 && !batch.hasEnded && deadline - System.nanoTime() > 0) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            } catch (InterruptedException e) {
                interrupted = true; // An interrupted request must still commit.
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
