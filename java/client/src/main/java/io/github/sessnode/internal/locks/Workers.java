package io.github.sessnode.internal.locks;

import java.util.Arrays;
import java.util.List;

/** Finds the threads to which a request may have passed an object without our knowledge. */
public final class Workers {
    private static final int THREADS_MAX = 2_000;
    private static final String REQUEST_THREAD = "org.apache.tomcat.util.threads.TaskThread";

    private Workers() {
    }

    /** Returns the places of the other platform threads that serve no request. The JVM briefly stops all threads for that. */
    public static List<Place> places() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        Thread[] all = new Thread[THREADS_MAX];
        return Place.of(Arrays.stream(all, 0, root.enumerate(all)).filter(Workers::mayWork).toList());
    }

    /** Our own threads run the application's code only to serialize its objects. */
    private static boolean mayWork(Thread thread) {
        return thread != Thread.currentThread() && !thread.getClass().getName().equals(REQUEST_THREAD)
                && !thread.getName().startsWith("sessnode-");
    }
}
