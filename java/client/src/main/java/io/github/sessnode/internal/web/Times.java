package io.github.sessnode.internal.web;

import java.nio.charset.StandardCharsets;

/** The format of a time in a reserved attribute: decimal milliseconds since 1970. */
public final class Times {
    private Times() {
    }

    /** Returns the attribute value for a time. */
    public static byte[] encode(long epochMillis) {
        return Long.toString(epochMillis).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the time in a value, or {@code byDefault} if the value is null or another program has written something else. */
    public static long decode(byte[] value, long byDefault) {
        try {
            return value == null ? byDefault : Long.parseLong(new String(value, StandardCharsets.US_ASCII));
        } catch (NumberFormatException e) {
            return byDefault;
        }
    }
}
