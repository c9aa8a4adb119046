package io.github.sessnode.internal.transport;

/** The constants of the protocol's TCP framing. A chunk is a kind, an argument, a length of two bytes, and a payload. */
final class Chunk {
    static final int PAD = 0;
    static final int OPEN = 1;
    static final int DATA = 2;
    static final int CREDIT = 3;
    static final int PING = 4;
    static final int PONG = 5;
    static final int CLOSE = 6;

    static final int HEADER_BYTES = 4;
    static final int PAYLOAD_MAX = 16_380;
    /** Lane 0 is for control messages, 1 for small frames, 2 for large ones. */
    static final int LANES = 3;
    /** The bytes that each side may send on a lane before it gets credit. */
    static final int WINDOW_BYTES = 262_144;

    private Chunk() {
    }
}
