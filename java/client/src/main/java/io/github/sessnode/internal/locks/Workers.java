package io.github.sessnode.internal.locks;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Finds the threads to which a request may have passed an object without our knowledge. */
public final class Workers {
    private static final int THREADS_MAX = 2_000;
    private static final String REQUEST_THREAD = "org.apache.tomcat.util.threads.TaskThread";
    private static final String CARRIER_THREAD = "jdk.internal.misc.CarrierThread";

    private Workers() {
    }

    /** Returns the places of the other platform threads that serve no request. The JVM briefly stops all threads for that. */
    public static List<Place> places() {
        return Place.of(platformThreads().filter(Workers::mayWork).toList());
    }

    /** Reports whether the JVM runs virtual threads. Only a thread dump would list them, and that can crash Java 25.0.3. */
    public static boolean mayBeVirtual() {
        return platformThreads().anyMatch(thread -> thread.getClass().getName().equals(CARRIER_THREAD));
    }

    private static Stream<Thread> platformThreads() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        Thread[] all = new Thread[THREADS_MAX];
        return Arrays.stream(all, 0, root.enumerate(all));
    }

    /** Our own threads run the application's code only to serialize its objects. */
    private static boolean mayWork(Thread thread) {
        return thread != Thread.currentThread() && !List.of(REQUEST_THREAD, CARRIER_THREAD).contains(thread.getClass().getName())
                && !thread.getName().startsWith("sessnode-");
    }
}
