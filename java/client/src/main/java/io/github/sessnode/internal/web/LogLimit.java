package io.github.sessnode.internal.web;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Keeps a problem that every request meets from flooding the log. It is safe for concurrent use. */
public final class LogLimit {
    private static final int WARNINGS_MAX = 1_000;
    private static final long FAILURE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Set<String> warned = ConcurrentHashMap.newKeySet();
    private final AtomicLong nextFailureNanos = new AtomicLong(System.nanoTime());

    /** Reports whether to log a warning. Each of the first thousand subjects gets one. */
    public boolean allowsWarning(String subject) {
        return warned.size() < WARNINGS_MAX && warned.add(subject);
    }

    /** Reports whether to log a failed request. One is logged every ten seconds. */
    public boolean allowsFailure() {
        long now = System.nanoTime();
        long next = nextFailureNanos.get();
        return now - next >= 0 && nextFailureNanos.compareAndSet(next, now + FAILURE_INTERVAL_NANOS);
    }
}
