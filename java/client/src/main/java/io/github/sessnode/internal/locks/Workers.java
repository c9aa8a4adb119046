package io.github.sessnode.internal.locks;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Follows the platform threads that serve no request, because a request may have passed an object to one without our knowledge. */
public final class Workers {
    private static final int THREADS_MAX = 2_000;
    private static final long CENSUS_AGE_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final String REQUEST_THREAD = "org.apache.tomcat.util.threads.TaskThread";
    private static final String CARRIER_THREAD = "jdk.internal.misc.CarrierThread";
    private static final Pattern SERVING_NAME = Pattern.compile("sessnode-.*|(ajp|http|https)-.*-(Acceptor|Poller)");

    private final LockFrames frames;
    private final Patience patience = new Patience();
    private final Map<Thread, Worker> known = new ConcurrentHashMap<>();
    private volatile Census last;
    private volatile long checkedNanos; // The last census was true at this time.

    public Workers(LockFrames frames) {
        this.frames = frames;
    }

    public Patience patience() {
        return patience;
    }

    /** Returns a census that is at most a few milliseconds old, so that many requests share its cost. */
    public Census recent() {
        if (last == null || System.nanoTime() - checkedNanos > CENSUS_AGE_MAX_NANOS) {
            if (last == null || !last.isCurrent()) {
                current();
            }
            checkedNanos = System.nanoTime();
        }
        return last;
    }

    /** Returns what the workers are doing now, apart from those that have been examined too often. */
    public Census current() {
        Census before = last;
        long threadsStarted = Census.countStartedThreads();
        boolean noneStarted = before != null && before.threadsStarted == threadsStarted;
        boolean hasCarriers = noneStarted ? before.hasCarriers() : listThreads();
        known.keySet().removeIf(thread -> !thread.isAlive());
        List<Sighting> all = look(List.copyOf(known.values()), worker -> worker.hasLooks() && worker.hasMoved() && worker.spendLook());
        Census census = noneStarted && all.equals(before.all()) ? before : new Census(all, threadsStarted, hasCarriers);
        last = census;
        return census;
    }

    /** Returns what the threads of earlier sightings, apart from the caller's, are doing now. These looks are not rationed. */
    public List<Sighting> lookAgain(List<Sighting> earlier) {
        return look(earlier.stream().map(Sighting::worker).filter(worker -> worker.thread != Thread.currentThread()).toList(),
                Worker::hasMoved);
    }

    /** Notes that this thread has got a value from a session, which explains its writes to that class. */
    public void noteAsking(Object value) {
        if (mayWork(Thread.currentThread())) {
            known.computeIfAbsent(Thread.currentThread(), Worker::new).noteAsking(value);
        }
    }

    /** Examines the workers that need it. The JVM briefly stops all threads for that, once for the whole list. */
    private List<Sighting> look(List<Worker> workers, Predicate<Worker> needsLook) {
        List<Worker> moved = workers.stream().filter(needsLook).toList();
        if (!moved.isEmpty()) {
            List<BiConsumer<Place, LockFrames>> looks = moved.stream().map(Worker::beginLook).toList();
            List<Place> places = Place.of(moved.stream().map(worker -> worker.thread).toList());
            for (int i = 0; i < looks.size(); i++) {
                looks.get(i).accept(places.get(i), frames);
            }
        }
        return workers.stream().map(Worker::lastSighting).toList();
    }

    /** Adds the new workers, and reports whether any thread carries virtual threads. */
    private boolean listThreads() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        Thread[] room = new Thread[THREADS_MAX];
        List<Thread> all = Arrays.asList(room).subList(0, root.enumerate(room));
        all.stream().filter(Workers::mayWork).forEach(thread -> known.computeIfAbsent(thread, Worker::new));
        return all.stream().anyMatch(thread -> thread.getClass().getName().equals(CARRIER_THREAD));
    }

    /** The root group has the JVM's own threads. Ours run the application's code only to serialize its objects. */
    private static boolean mayWork(Thread thread) {
        ThreadGroup group = thread.getThreadGroup();
        String type = thread.getClass().getName();
        return group != null && group.getParent() != null
                && !type.equals(REQUEST_THREAD) && !type.equals(CARRIER_THREAD) && !type.equals("java.lang.VirtualThread")
                && !SERVING_NAME.matcher(thread.getName()).matches();
    }
}
