package io.github.sessnode.internal.cluster;

import java.util.concurrent.TimeUnit;

/** Starts and joins the client's threads. */
final class Threads {
    private Threads() {
    }

    /** Starts a daemon thread that inherits neither the thread-locals nor the context class loader of an application. */
    static Thread start(String name, Runnable task) {
        Thread thread = new Thread(null, task, name, 0, false);
        thread.setDaemon(true);
        thread.setContextClassLoader(Threads.class.getClassLoader());
        thread.start();
        return thread;
    }

    /** Waits for a thread until a time of {@link System#nanoTime}. An interrupt does not end the wait, and stays set. */
    static void join(Thread thread, long deadline) {
        boolean interrupted = false;
        while (thread.isAlive() && deadline - System.nanoTime() > 0) {
            try {
                TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
