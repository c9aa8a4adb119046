package io.github.sessnode.internal.locks;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Allows one look at a stack in each interval, and saves some for later. Equal rations grow together, so their looks share one stop. */
final class Ration {
    private static final int SAVED_MAX = 32;

    private final long intervalNanos;
    /** Each interval since this one has earned a look. */
    private final AtomicLong savingSince = new AtomicLong();

    Ration(Duration interval) {
        intervalNanos = interval.toNanos();
        renew();
    }

    boolean hasLeft() {
        return savingSince.get() < now();
    }

    /** Uses up one look, and reports whether there was one. */
    boolean spend() {
        long now = now();
        return savingSince.getAndUpdate(since -> Math.min(now, Math.max(since, now - SAVED_MAX) + 1)) < now;
    }

    void renew() {
        savingSince.set(now() - SAVED_MAX);
    }

    private long now() {
        return System.nanoTime() / intervalNanos;
    }
}
