package io.github.sessnode.internal.web;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Keeps a problem that every request meets from flooding the log. It is safe for concurrent use. */
public final class LogLimit {
    private static final int WARNINGS_MAX = 1_000;
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Set<String> warned = ConcurrentHashMap.newKeySet();
    private final AtomicLong nextWarningNanos = new AtomicLong(System.nanoTime());
    private final AtomicLong nextFailureNanos = new AtomicLong(System.nanoTime());

    /** Reports whether to log a warning. Each of the first thousand subjects gets one, and all later ones share one every ten seconds. */
    public boolean allowsWarning(String subject) {
        if (warned.contains(subject)) {
            return false;
        }
        return warned.size() < WARNINGS_MAX ? warned.add(subject) : takeTurn(nextWarningNanos);
    }

    /** Reports whether to log a failed request. One is logged every ten seconds. */
    public boolean allowsFailure() {
        return takeTurn(nextFailureNanos);
    }

    private static boolean takeTurn(AtomicLong nextNanos) {
        long now = System.nanoTime();
        long next = nextNanos.get();
        return now - next >= 0 && nextNanos.compareAndSet(next, now + INTERVAL_NANOS);
    }
}
