package io.github.sessnode.internal.transport;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/** Measures what a connection receives, including parts of frames. Only the selector's thread uses it. */
final class Inflow {
    private static final int BUSY_BYTES = 32 << 10;
    private static final long BUSY_WITHIN = MILLISECONDS.toNanos(300);

    private long sizeBytes;
    /** The last two times at which {@link #sizeBytes} passed a multiple of {@link #BUSY_BYTES}. */
    private long last;
    private long previous;

    Inflow(long now) {
        last = now - BUSY_WITHIN;
        previous = last;
    }

    void add(int bytes, long now) {
        sizeBytes += bytes;
        if (sizeBytes % BUSY_BYTES < bytes) {
            previous = last;
            last = now;
        }
    }

    /** Reports whether more than {@link #BUSY_BYTES} have arrived during the last {@link #BUSY_WITHIN}. */
    boolean isBusy(long now) {
        return now - previous < BUSY_WITHIN;
    }
}
