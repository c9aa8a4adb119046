package io.github.sessnode.internal.locks;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Learns which pages should wait for a job that may have their object. A page that starts jobs sees its object change during the wait.
 * One that changes its objects itself waits in vain for other users' jobs. A page is named by a request's method and path.
 * A page that has stopped waiting tries again later, because its jobs may have been slow only for a while, as in a database's outage.
 */
public final class Patience {
    private static final int PAGES_MAX = 4_096;
    /** This limits the stalls of a site whose paths are all different, such as a wiki. */
    private static final int UNHELPED_PAGES_MAX = 64;
    private static final int CREDIT_MAX = 4;
    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final LongSupplier clock;
    private final Map<Integer, Waits> waits = new LinkedHashMap<>(16, 0.75f, true); // The least recently used is first.
    private final Set<Integer> writers = ConcurrentHashMap.newKeySet();

    /** A wait that helps adds one to the credit, and a wait in vain takes one away. Waits that have begun together all count. */
    private record Waits(int credit, boolean lastWasOutlasted, long lastNanos) {
        Waits then(Waits next) {
            return new Waits(Math.max(-1, Math.min(credit + next.credit, CREDIT_MAX)), next.lastWasOutlasted, next.lastNanos);
        }

        boolean isRecent(long nowNanos) {
            return nowNanos - lastNanos < MEMORY_NANOS;
        }
    }

    /** The clock gives a monotonic time in nanoseconds. */
    public Patience(LongSupplier clock) {
        this.clock = clock;
    }

    public synchronized boolean waits(String page) {
        Waits known = recall(page);
        if (known != null) {
            return known.credit >= 0;
        }
        long now = clock.getAsLong();
        return waits.values().stream().filter(other -> other.credit <= 0 && other.isRecent(now)).count() < UNHELPED_PAGES_MAX;
    }

    public void noteWait(String page, boolean hasHelped) {
        note(page, hasHelped ? 1 : -1, false);
    }

    /** Notes that a job has taken longer than the wait, without counting that against the page. */
    public void noteOutlasted(String page) {
        note(page, 0, true);
    }

    /**
     * Notes that a page has stored its object when its wait ran out. Where the wait is the object's only protection, one slow job does not
     * count against the page, because the first after a start is often the slowest.
     */
    public void noteStoredRegardless(String page, boolean waitIsOnlyProtection) {
        if (waitIsOnlyProtection && !wasOutlasted(page)) {
            noteOutlasted(page);
        } else {
            noteWait(page, false);
        }
    }

    public synchronized boolean wasOutlasted(String page) {
        Waits known = recall(page);
        return known != null && known.lastWasOutlasted;
    }

    /** Notes that a page has changed a stored object without any job. */
    public void noteWriter(String page) {
        if (!isWriter(page)) {
            writers.add(keyOf(page));
        }
    }

    /** Reports whether a page changes objects itself. Once there are too many such pages to remember, that is assumed of all. */
    public boolean isWriter(String page) {
        return writers.size() >= PAGES_MAX || writers.contains(keyOf(page));
    }

    private synchronized void note(String page, int credit, boolean wasOutlasted) {
        Waits known = recall(page);
        Waits latest = new Waits(credit, wasOutlasted, clock.getAsLong());
        waits.put(keyOf(page), known == null ? latest : known.then(latest));
        if (waits.size() > PAGES_MAX) {
            waits.remove(waits.keySet().iterator().next());
        }
    }

    /** Returns a page's waits, or null if it has none or stopped waiting long ago. */
    private Waits recall(String page) {
        Waits known = waits.get(keyOf(page));
        return known != null && (known.credit >= 0 || known.isRecent(clock.getAsLong())) ? known : null;
    }

    /** Returns a hash of the segments that have no digits, because the others are usually ids. */
    private static int keyOf(String page) {
        int key = 0;
        for (String segment : page.split("/")) {
            key = segment.chars().anyMatch(Character::isDigit) ? key : 31 * key + segment.hashCode();
        }
        return key;
    }
}
