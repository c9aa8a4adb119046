package io.github.sessnode.internal.cluster;

import java.security.AccessController;
import java.security.PrivilegedAction;
import java.util.concurrent.TimeUnit;

/** Makes and joins the threads that must not keep an application in memory. */
public final class Threads {
    private Threads() {
    }

    /** Makes a daemon thread that keeps nothing of the application that happens to need it first. */
    @SuppressWarnings("removal") // Before Java 24, a thread inherits the protection domains on its creator's stack.
    public static Thread create(String name, Runnable task) {
        Thread thread = AccessController.doPrivileged((PrivilegedAction<Thread>) () -> new Thread(null, task, name, 0, false));
        thread.setDaemon(true);
        thread.setContextClassLoader(null);
        return thread;
    }

    /** Starts such a thread, with the client's own class loader. */
    public static Thread start(String name, Runnable task) {
        Thread thread = create(name, task);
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
