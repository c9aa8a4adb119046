package io.github.sessnode.internal.transport;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/** What a connection has to send: it turns queued frames into chunks, as far as the credit goes. Any thread may use it. */
final class Outbox {
    /** A lane refuses frames while it holds this much. */
    static final int QUEUE_BYTES_MAX = 4 << 20;

    private final Lane[] lanes = {new Lane(), new Lane(), new Lane()};
    /** A bit for each kind of chunk without payload that is due. */
    private int signals;
    /** The idle timeout to announce; 0 if the open chunk is not due. */
    private int openMillis;
    /** The lane that comes first in the next record. It rotates, so that no lane starves. */
    private int first;

    synchronized void open(int idleTimeoutMillis) {
        openMillis = idleTimeoutMillis;
    }

    /** Queues a frame without copying it; false if the lane is full. */
    synchronized boolean add(int lane, ByteBuffer frame) {
        Lane to = lanes[lane];
        if (to.queuedBytes >= QUEUE_BYTES_MAX) {
            return false;
        }
        to.queuedBytes += frame.remaining();
        return to.frames.add(frame);
    }

    /** Reports whether a lane still holds a part of the frame in this array. */
    synchronized boolean holds(int lane, byte[] frame) {
        return lanes[lane].frames.stream().anyMatch(queued -> queued.array() == frame);
    }

    /** Queues a pad, ping, pong or close. */
    synchronized void signal(int kind) {
        signals |= 1 << kind;
    }

    /** Adds credit that the peer has given. */
    synchronized void credit(int lane, long bytes) {
        lanes[lane].credit += bytes;
    }

    /** Queues credit for the peer. */
    synchronized void returnCredit(int lane, int bytes) {
        lanes[lane].owed += bytes;
    }

    /** Puts what is due into an empty buffer, the contents of one TLS record. */
    synchronized void fill(ByteBuffer out) {
        if (openMillis != 0) {
            header(out, Chunk.OPEN, Chunk.LANES, 4).putInt(openMillis);
            openMillis = 0;
        }
        for (; signals != 0; signals &= signals - 1) {
            header(out, Integer.numberOfTrailingZeros(signals), 0, 0);
        }
        for (int lane = 0; lane < Chunk.LANES; lane++) {
            if (lanes[lane].owed > 0) {
                header(out, Chunk.CREDIT, lane, 4).putInt(lanes[lane].owed);
                lanes[lane].owed = 0;
            }
        }
        for (int i = 0; i < Chunk.LANES; i++) {
            data(out, (first + i) % Chunk.LANES);
        }
        first = (first + 1) % Chunk.LANES;
    }

    private void data(ByteBuffer out, int number) {
        Lane lane = lanes[number];
        int length = (int) Math.min(lane.credit, Math.min(lane.queuedBytes, out.remaining() - Chunk.HEADER_BYTES));
        if (length <= 0) {
            return;
        }
        header(out, Chunk.DATA, number, length);
        lane.credit -= length;
        lane.queuedBytes -= length;
        while (length > 0) {
            ByteBuffer frame = lane.frames.element();
            int part = Math.min(length, frame.remaining());
            out.put(frame.array(), frame.position(), part);
            length -= part;
            if (!frame.position(frame.position() + part).hasRemaining()) {
                lane.frames.remove();
            }
        }
    }

    private static ByteBuffer header(ByteBuffer out, int kind, int argument, int length) {
        return out.putInt(kind << 24 | argument << 16 | length);
    }

    private static final class Lane {
        private final ArrayDeque<ByteBuffer> frames = new ArrayDeque<>();
        private int queuedBytes;
        private long credit = Chunk.WINDOW_BYTES;
        private int owed;
    }
}
