package io.github.sessnode.internal.locks;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Follows the threads that serve no request, because a request may have passed an object to one without our knowledge. */
public final class Workers {
    private static final int THREADS_MAX = 2_000;
    private static final long CENSUS_AGE_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final String CARRIER_THREAD = "jdk.internal.misc.CarrierThread";
    /** Threads of these classes serve requests, or run and wake virtual threads. */
    private static final Set<String> SERVING_TYPES = Set.of("org.apache.tomcat.util.threads.TaskThread", CARRIER_THREAD,
            "jdk.internal.misc.InnocuousThread", "java.util.concurrent.DelayScheduler");
    /** These names spare us a look at most threads of the client, and of Tomcat, Jetty and Undertow. */
    private static final Pattern SERVING_NAME = Pattern.compile("sessnode-.*|(ajp|http|https)-.*-(Acceptor|Poller|virt-\\d+)"
            + "|tomcat-(handler|virt)-\\d+|qtp\\d+-.*|(jetty|undertow)-\\d+|XNIO-.*");

    private final LockFrames frames;
    private final Consumer<String> warnings;
    private final Patience patience = new Patience(System::nanoTime);
    private final Map<Thread, Worker> known = new ConcurrentHashMap<>();
    /** A census reads class files through the application's class loader, and so may need a lock of a caller that waits for it. */
    private final Batcher<Boolean, Census> censuses =
            new Batcher<>(Duration.ofSeconds(1), listsVirtual -> takeCensus(listsVirtual.contains(true)));
    private volatile Census last;
    private volatile long checkedNanos; // The last census was true at this time.
    private volatile VirtualThreads virtual; // This is null unless the JVM has run virtual threads, and we can list them.
    private volatile boolean hasHidden;

    /** The consumer gets warnings for the log, and must drop those that repeat. */
    public Workers(LockFrames frames, Consumer<String> warnings) {
        this.frames = frames;
        this.warnings = warnings;
    }

    public void warn(String problem) {
        warnings.accept(problem);
    }

    /** Reports whether the JVM has run virtual threads that cannot be listed. */
    public boolean hasHidden() {
        return hasHidden;
    }

    /** Reports whether a session's request may have passed work to a thread since a census. Java does not count new virtual threads. */
    public boolean mayHaveGotWork(Census since, Offspring ofSession) {
        return hasHidden || virtual != null && ofSession.exists() || !since.isCurrent();
    }

    public LockFrames frames() {
        return frames;
    }

    public Patience patience() {
        return patience;
    }

    /** Returns a census that is at most a few milliseconds old, so that many requests share its cost. */
    public Census recent() {
        if (last == null || System.nanoTime() - checkedNanos > CENSUS_AGE_MAX_NANOS) {
            if (last == null || virtual != null || !last.isCurrent()) {
                current();
            }
            checkedNanos = System.nanoTime();
        }
        return last;
    }

    /** Returns what the workers are doing now, apart from those that have been examined too often. */
    public Census current() {
        return censuses.run(true);
    }

    /** Like {@link #current}, but looks for new virtual threads only if a session can have made one. */
    public Census currentFor(Offspring ofSession) {
        return censuses.run(ofSession.exists());
    }

    /** Returns what the threads of earlier sightings, apart from the caller's, are doing now. These looks are not rationed. */
    public List<Sighting> lookAgain(List<Sighting> earlier) {
        return look(earlier.stream().map(Sighting::worker).filter(worker -> worker.thread != Thread.currentThread()).toList(),
                Worker::hasMoved);
    }

    /** Returns those of some workers that are now in an update that the caller can wait for. */
    public List<Sighting> stillUpdating(List<Sighting> earlier, Shape shape, Evidence leastLocking) {
        return lookAgain(earlier).stream().filter(sighting -> sighting.isUpdating(shape, leastLocking)
                && !sighting.isShowingProgress(shape) && !Locks.waitsForCaller(sighting.thread())).toList();
    }

    /** Notes that this thread has got a value from a session, which explains its writes to that class. */
    public void noteAsking(Object value) {
        if (known.size() < THREADS_MAX) {
            add(Thread.currentThread());
        }
        Worker worker = known.get(Thread.currentThread());
        if (worker != null) {
            worker.noteAsking(value);
        }
    }

    /** Forgets the threads that have ended, which may keep another application in memory. */
    public void forgetEnded() {
        if (!known.keySet().stream().allMatch(Thread::isAlive)) {
            current(); // The last census refers to them too.
        }
    }

    private Census takeCensus(boolean listsVirtual) {
        Census before = last;
        long threadsStarted = Census.countStartedThreads();
        boolean noneStarted = before != null && before.threadsStarted == threadsStarted;
        known.keySet().removeIf(thread -> !thread.isAlive());
        if (!noneStarted) {
            addPlatformThreads();
        }
        if (virtual != null && listsVirtual) {
            virtual.list().filter(thread -> known.size() < THREADS_MAX).forEach(this::add);
        }
        List<Sighting> all = look(List.copyOf(known.values()),
                worker -> worker.looks.hasLeft() && worker.hasMoved() && worker.looks.spend());
        Census census = noneStarted && all.equals(before.all()) ? before : new Census(all, threadsStarted);
        last = census;
        return census;
    }

    /** Examines the workers that need it. The JVM briefly stops all threads for that, once for the whole list. */
    private List<Sighting> look(List<Worker> workers, Predicate<Worker> needsLook) {
        List<Worker> moved = workers.stream().filter(needsLook).toList();
        if (!moved.isEmpty()) {
            List<BiConsumer<Place, LockFrames>> looks = moved.stream().map(Worker::beginLook).toList();
            List<Place> places = Stacks.placesOf(moved.stream().map(worker -> worker.thread).toList());
            for (int i = 0; i < looks.size(); i++) {
                looks.get(i).accept(places.get(i), frames);
            }
        }
        return workers.stream().map(Worker::lastSighting).toList();
    }

    private void addPlatformThreads() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        Thread[] room = new Thread[THREADS_MAX];
        List<Thread> all = Arrays.asList(room).subList(0, root.enumerate(room));
        all.forEach(this::add);
        if (virtual == null && !hasHidden && all.stream().anyMatch(thread -> thread.getClass().getName().equals(CARRIER_THREAD))) {
            try {
                virtual = VirtualThreads.open();
            } catch (ReflectiveOperationException e) {
                hasHidden = true;
                warn("virtual threads cannot be listed, so an attribute can be stored while a job on one is updating it: " + e);
            }
        }
    }

    private void add(Thread thread) {
        if (!known.containsKey(thread) && mayWork(thread)) {
            known.computeIfAbsent(thread, Worker::new);
        }
    }

    /** The root group has the JVM's own threads. Ours run the application's code only to serialize its objects. */
    private static boolean mayWork(Thread thread) {
        ThreadGroup group = thread.getThreadGroup();
        return group != null && group.getParent() != null
                && !SERVING_TYPES.contains(thread.getClass().getName()) && !SERVING_NAME.matcher(thread.getName()).matches();
    }
}
