package io.github.sessnode.internal.attributes;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Checks whether a value still serializes to known bytes. Every request does that for each object that it has read. A new object stream
 * allocates several times the size of a typical value, so the streams are reused. What they write is never stored.
 */
final class Comparer extends OutputStream {
    /** A larger value would leave large tables in the stream, and gains little from its reuse. */
    private static final int BYTES_MAX = 4 << 10;
    /** A stream writes its header only once. */
    private static final int HEADER_BYTES = 4;
    private static final AtomicReferenceArray<Comparer> IDLE = new AtomicReferenceArray<>(Runtime.getRuntime().availableProcessors());

    private final ObjectOutputStream objects;
    private byte[] expected; // This is null between two values.
    private int position;
    private boolean differs;

    private Comparer() throws IOException {
        objects = new ObjectOutputStream(this);
    }

    /** Returns true if a value is known to have the given serialized form. After false, the caller must serialize it to find out. */
    static boolean matches(Object value, byte[] serialized) {
        if (serialized.length > BYTES_MAX) {
            return false;
        }
        try {
            Comparer comparer = borrow();
            boolean same = comparer.compare(value, serialized);
            if (comparer.position <= BYTES_MAX) {
                giveBack(comparer);
            }
            return same;
        } catch (IOException | RuntimeException | LinkageError | StackOverflowError e) {
            return false; // The stream is not used again, because it has stopped inside a value.
        }
    }

    @Override
    public void write(int oneByte) {
        write(new byte[] {(byte) oneByte}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        if (expected == null) {
            return;
        }
        if (length > Serializer.BYTES_MAX - position) {
            throw new UncheckedIOException(new TooLargeException(Serializer.BYTES_MAX));
        }
        differs = differs || length > expected.length - position
                || !Arrays.equals(bytes, offset, offset + length, expected, position, position + length);
        position += length;
    }

    private boolean compare(Object value, byte[] serialized) throws IOException {
        expected = serialized;
        position = HEADER_BYTES;
        differs = false;
        objects.writeObject(value);
        objects.flush();
        expected = null;
        objects.reset(); // The stream forgets the value and its classes.
        objects.flush();
        return !differs && position == serialized.length;
    }

    private static Comparer borrow() throws IOException {
        for (int i = 0; i < IDLE.length(); i++) {
            Comparer comparer = IDLE.get(i);
            if (comparer != null && IDLE.compareAndSet(i, comparer, null)) {
                return comparer;
            }
        }
        return new Comparer();
    }

    private static void giveBack(Comparer comparer) {
        for (int i = 0; i < IDLE.length(); i++) {
            if (IDLE.get(i) == null && IDLE.compareAndSet(i, null, comparer)) {
                return;
            }
        }
    }
}
