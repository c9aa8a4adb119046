package io.github.sessnode.internal.cluster;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Decides whether a caller writes its request itself, or leaves it to the I/O thread so that several requests share a TLS record and a
 * system call. It leaves the request if that thread is awake, or if a reply to another request is about to wake it.
 */
final class Batching {
    /** With fewer requests at the nodes, the wait for the next reply would be a large part of a round trip. */
    static final int WRITTEN_CALLS_MIN = 4;
    static final int BUSY_CALLS_PER_TICK = 8;
    /** While callers leave their requests to the I/O thread, it sleeps no longer than this, because all replies may be late. */
    static final int DELAY_MAX_MILLIS = 1;

    private final AtomicInteger unwrittenCalls = new AtomicInteger();
    private volatile boolean awake;
    private volatile boolean sleepsBriefly;
    private boolean busy;

    /** Reports whether the I/O thread will write a request that the caller has just queued. The count includes that request. */
    boolean leavesWrite(int callsInFlight) {
        boolean leaves = awake || sleepsBriefly && callsInFlight - unwrittenCalls.get() > WRITTEN_CALLS_MIN;
        if (leaves) {
            unwrittenCalls.incrementAndGet();
        }
        return leaves;
    }

    // The following methods are for the I/O thread.

    void wake() {
        awake = true;
    }

    void tick(long newCalls) {
        busy = newCalls >= BUSY_CALLS_PER_TICK;
    }

    /** Returns how long the thread may sleep. It must write all queued requests after this call, and before it sleeps. */
    int prepareSleep(int wantedMillis, int callsInFlight) {
        sleepsBriefly = busy && callsInFlight >= WRITTEN_CALLS_MIN;
        awake = false;
        unwrittenCalls.set(0);
        return sleepsBriefly ? DELAY_MAX_MILLIS : wantedMillis;
    }
}
