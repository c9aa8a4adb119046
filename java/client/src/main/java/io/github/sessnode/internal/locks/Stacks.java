package io.github.sessnode.internal.locks;

import java.lang.management.ThreadInfo;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Looks at the stacks of other threads. The JVM stops all threads for that, so parallel callers share one stop. */
public final class Stacks {
    private static final Batcher<List<Thread>, Map<Thread, Place>> LOOKS = new Batcher<>(Duration.ofSeconds(1), Stacks::look);
    private static final Ration SPARE = new Ration(Duration.ofMillis(50));

    private Stacks() {
    }

    /** Reports whether the caller may take a look that it can do without. */
    public static boolean spendSpareLook() {
        return SPARE.spend();
    }

    static List<Place> placesOf(List<Thread> threads) {
        return threads.stream().map(LOOKS.run(threads)::get).toList();
    }

    private static Map<Thread, Place> look(List<List<Thread>> wanted) {
        List<Thread> threads = wanted.stream().flatMap(List::stream).distinct().toList();
        long[] ids = threads.stream().mapToLong(Locks::idOf).toArray();
        ThreadInfo[] infos = threads.stream().allMatch(VirtualThreads::isVirtual) ? new ThreadInfo[ids.length] // Those have none.
                : Progress.THREADS.getThreadInfo(ids, true, false);
        Map<Thread, Place> places = new HashMap<>();
        for (int i = 0; i < ids.length; i++) {
            places.put(threads.get(i), Place.of(threads.get(i), infos[i]));
        }
        return places;
    }
}
