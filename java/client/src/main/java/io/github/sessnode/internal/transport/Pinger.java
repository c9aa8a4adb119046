package io.github.sessnode.internal.transport;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.function.BooleanSupplier;

/**
 * Decides when a connection pings, and measures its silence. A ping follows requests that have no reply yet. Its answer shows that the node
 * is alive, and the extra segment makes TCP retransmit a lost one at once. At most one ping is unanswered. Times are nanoseconds.
 */
final class Pinger {
    static final int NOTHING = -1;
    private static final long BUSY_INTERVAL = MILLISECONDS.toNanos(100);
    private static final long IDLE_INTERVAL = MILLISECONDS.toNanos(2000);

    private long heardAt;
    private boolean awaitsPong;
    private long pingedAt;
    /** Data was sent since the last ping or pad, first at {@link #dataAt}. */
    private boolean hasData;
    private long dataAt;

    void heard(long now) {
        heardAt = now;
    }

    void pong() {
        awaitsPong = false;
    }

    /** Returns the kind of chunk to send, or {@link #NOTHING}. It is told whether data was sent since the last tick. */
    int tick(long now, boolean sentData, BooleanSupplier awaitsReply) {
        if (sentData && !hasData) {
            hasData = true;
            dataAt = now;
        }
        if (hasData ? sentData && now - dataAt < BUSY_INTERVAL : awaitsPong || now - heardAt < IDLE_INTERVAL) {
            return NOTHING;
        }
        boolean isAnswered = hasData && now - heardAt < IDLE_INTERVAL && !awaitsReply.getAsBoolean();
        hasData = false;
        if (isAnswered) {
            return NOTHING;
        }
        if (awaitsPong) {
            return Chunk.PAD;
        }
        awaitsPong = true;
        pingedAt = now;
        return Chunk.PING;
    }

    /** Returns for how long a ping has been unanswered while nothing else arrived either. */
    long silence(long now) {
        return awaitsPong ? Math.min(now - pingedAt, now - heardAt) : 0;
    }
}
