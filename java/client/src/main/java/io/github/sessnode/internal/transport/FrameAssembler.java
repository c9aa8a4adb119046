package io.github.sessnode.internal.transport;

import io.github.sessnode.internal.codec.MalformedException;
import io.github.sessnode.internal.codec.Reader;
import io.github.sessnode.internal.codec.Writer;
import java.io.IOException;
import java.util.Arrays;

/** Splits the bytes of one lane into frames. It copies only a frame that spans several chunks. */
final class FrameAssembler {
    private static final int HEADER_BYTES_MAX = 20;
    private static final byte[] NONE = new byte[0];

    /** The beginning of an incomplete frame, before {@link #size}. */
    private byte[] partial = NONE;
    private int size;

    /** Receives frames. The reader is valid only during the call. */
    interface Sink {
        void frame(long type, Reader payload) throws IOException;
    }

    void add(byte[] bytes, int offset, int length, Sink sink) throws IOException {
        if (size == 0) {
            int used = split(bytes, offset, offset + length, sink);
            append(bytes, used, offset + length - used);
            return;
        }
        append(bytes, offset, length);
        int used = split(partial, 0, size, sink);
        if (used > 0) {
            partial = Arrays.copyOfRange(partial, used, size); // also frees the room of a large frame
            size = partial.length;
        }
    }

    private void append(byte[] bytes, int offset, int length) {
        if (length > partial.length - size) {
            partial = Arrays.copyOf(partial, Math.max(2 * partial.length, size + length));
        }
        System.arraycopy(bytes, offset, partial, size, length);
        size += length;
    }

    /** Delivers all complete frames, and returns where the rest begins. */
    private static int split(byte[] bytes, int from, int end, Sink sink) throws IOException {
        int at = from;
        while (true) {
            int payloadAt = headerEnd(bytes, at, end);
            if (payloadAt < 0) {
                return at;
            }
            Reader header = new Reader(bytes, at, payloadAt - at);
            long type = header.uvarint();
            int length = header.u31();
            if (length > Writer.PAYLOAD_MAX) {
                throw new MalformedException("a frame of " + length + " bytes");
            }
            if (length > end - payloadAt) {
                return at;
            }
            sink.frame(type, new Reader(bytes, payloadAt, length));
            at = payloadAt + length;
        }
    }

    /** Returns the position after two uvarints, or -1 if they are incomplete. */
    private static int headerEnd(byte[] bytes, int from, int end) {
        int numbers = 0;
        for (int at = from; at < end; at++) {
            if (bytes[at] >= 0 && ++numbers == 2) {
                return at + 1;
            }
            if (at - from == HEADER_BYTES_MAX) {
                throw new MalformedException("the header of a frame does not end");
            }
        }
        return -1;
    }
}
