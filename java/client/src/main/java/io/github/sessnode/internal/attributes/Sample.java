package io.github.sessnode.internal.attributes;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.ConcurrentModificationException;
import java.util.List;

/**
 * The result of serializing a value once.
 *
 * @param bytes null if there is a failure, or nothing to store
 * @param parts the mutable objects that the value consists of, if they were asked for
 */
record Sample(byte[] bytes, IOException failure, List<Object> parts) {
    private static final int ATTEMPTS = 3;

    static Sample of(byte[] bytes) {
        return new Sample(bytes, null, List.of());
    }

    static Sample take(Serializer serializer, Object value, boolean listsParts) {
        for (int attempt = 1; ; attempt++) {
            List<Object> parts = new ArrayList<>();
            try {
                return new Sample(serializer.serialize(value, listsParts ? parts : null), null, parts);
            } catch (IOException e) {
                // A thread that never asked the session for the value may be changing a collection in it.
                if (attempt == ATTEMPTS || !(e.getCause() instanceof ConcurrentModificationException)) {
                    return new Sample(null, e, parts);
                }
            }
        }
    }

    /** Reports whether another sample, which may be null, shows the same state. */
    boolean agreesWith(Sample other) {
        return other != null && Arrays.equals(bytes, other.bytes);
    }
}
