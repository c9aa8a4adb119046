package io.github.sessnode.internal.attributes;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The stored form of the label that describes a session in the list of its user's devices. */
public final class Labels {
    /** The name of the attribute. */
    public static final String ATTRIBUTE = "sessnode:label";

    private static final int BYTES_MAX = 256;

    private Labels() {
    }

    /** Returns the value of the attribute, which has the whole characters that fit. It is null for a label that is null or empty. */
    public static byte[] encode(String label) {
        if (label == null || label.isEmpty()) {
            return null;
        }
        ByteBuffer bytes = ByteBuffer.allocate(BYTES_MAX);
        StandardCharsets.UTF_8.newEncoder().onMalformedInput(CodingErrorAction.REPLACE).encode(CharBuffer.wrap(label), bytes, true);
        return Arrays.copyOf(bytes.array(), bytes.position());
    }
}
