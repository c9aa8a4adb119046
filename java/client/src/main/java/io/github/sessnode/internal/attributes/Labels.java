package io.github.sessnode.internal.attributes;

import java.nio.charset.StandardCharsets;

/** The stored form of the label that describes a session in the list of its user's devices. */
public final class Labels {
    /** The name of the attribute. */
    public static final String ATTRIBUTE = "sessnode:label";

    private static final int BYTES_MAX = 256;

    private Labels() {
    }

    /** Returns the value of the attribute. It is null for a label that is null or empty. */
    public static byte[] encode(String label) {
        byte[] bytes = label == null || label.isEmpty() ? null : label.getBytes(StandardCharsets.UTF_8);
        if (bytes != null && bytes.length > BYTES_MAX) {
            throw new IllegalArgumentException("the label has " + bytes.length + " bytes; use at most " + BYTES_MAX);
        }
        return bytes;
    }
}
