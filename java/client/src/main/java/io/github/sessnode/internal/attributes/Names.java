package io.github.sessnode.internal.attributes;

import java.nio.charset.StandardCharsets;

/**
 * Maps the application's attribute names to stored names, one to one. Nodes reserve the prefix {@code sessnode:} and refuse the empty
 * name, so a name that is empty or has that prefix, after any number of {@code ~}, is stored with one more {@code ~} in front.
 */
final class Names {
    private static final String RESERVED = "sessnode:";

    private Names() {
    }

    static boolean isReserved(String stored) {
        return stored.startsWith(RESERVED);
    }

    static String stored(String name) {
        return needsEscape(name) ? "~" + name : name;
    }

    static String visible(String stored) {
        return stored.startsWith("~") && needsEscape(stored) ? stored.substring(1) : stored;
    }

    /** Refuses a name that would come back from the cluster as another one. */
    static void checkEncodable(String name) {
        if (!name.equals(new String(name.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8))) {
            throw new IllegalArgumentException("the attribute name has an unpaired surrogate; use a name that is valid Unicode");
        }
    }

    private static boolean needsEscape(String name) {
        int i = 0;
        while (i < name.length() && name.charAt(i) == '~') {
            i++;
        }
        return i == name.length() || name.startsWith(RESERVED, i);
    }
}
