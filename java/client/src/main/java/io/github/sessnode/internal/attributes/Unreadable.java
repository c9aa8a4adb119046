package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.codec.Ids;
import java.util.Locale;

/** What {@link Attributes#get} does with a stored value that cannot be deserialized, for example after a deploy. */
public enum Unreadable {
    /** Returns null. The bytes stay for another version of the application, until the attribute is set or removed. */
    SKIP,
    /** Throws {@link IllegalStateException}. The bytes stay. */
    FAIL,
    /** Returns null, and the next commit moves the bytes to {@code sessnode:quarantine:NAME} for inspection. */
    QUARANTINE,
    /** Returns null. The owner of the attributes ends the session when it gets the report. */
    INVALIDATE;

    /** Returns the policy that a setting names, in any case. */
    public static Unreadable parse(String setting) {
        try {
            return valueOf(setting.strip().toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("unknown policy \"" + Ids.printable(setting)
                    + "\" for unreadable attributes; use skip, fail, quarantine or invalidate"); // the cause would repeat the text
        }
    }
}
