package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.cluster.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Work that may have to wait for a monitor of the application. Java cannot give up entering a monitor, so the work runs on another
 * thread, and the request gives up waiting for that thread.
 */
final class Probe<T> {
    private static final int THREADS_MAX = 256;
    private static final int POLL_MILLIS = 5;
    private static final int BLOCKED_POLLS_MAX = 10;
    private static final int POLLS_MAX = 1_000;

    /** Nothing can stop a thread that waits for a monitor. Each ends by itself, a second after its last work. */
    private static final Executor THREADS = new ThreadPoolExecutor(0, THREADS_MAX, 1, TimeUnit.SECONDS, new SynchronousQueue<>(),
            Probe::newThread);

    private final CompletableFuture<T> result;
    private volatile Thread thread;
    private volatile boolean givenUp;

    /** Starts the work. If all threads are taken, its result is null. */
    Probe(Supplier<T> work) {
        CompletableFuture<T> started;
        try {
            started = CompletableFuture.supplyAsync(() -> {
                thread = Thread.currentThread();
                return work.get();
            }, THREADS);
        } catch (RejectedExecutionException e) {
            started = CompletableFuture.completedFuture(null);
        }
        result = started;
    }

    static Thread newThread(Runnable work) {
        return Threads.create("sessnode-probe", work);
    }

    /** Waits for a future, and reports whether it is done. An interrupt stays set, because an interrupted request must still commit. */
    static boolean await(Future<?> future, long millis) {
        boolean interrupted = Thread.interrupted();
        try {
            future.get(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            interrupted = true;
        } catch (ExecutionException | TimeoutException e) {
            return future.isDone();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return future.isDone();
    }

    /** Returns the result, or null if the work is held up by a lock, or was when this was called before. */
    T await() {
        int blocked = 0;
        for (int polls = 1; !givenUp && !await(result, POLL_MILLIS); polls++) {
            Thread.State state = thread == null ? Thread.State.NEW : thread.getState();
            blocked = state == Thread.State.BLOCKED || state == Thread.State.WAITING ? blocked + 1 : 0;
            givenUp = blocked == BLOCKED_POLLS_MAX || polls == POLLS_MAX;
        }
        return givenUp ? null : result.join();
    }

    /** Reports whether the work still waits, although its caller has given up. */
    boolean isStuck() {
        return givenUp && !result.isDone();
    }
}
