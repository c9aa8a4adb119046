package io.github.sessnode.internal.attributes;

/**
 * Maps the application's attribute names to stored names, one to one. Nodes reserve the prefix {@code sessnode:} and refuse the empty
 * name, so a name that is empty or has that prefix, after any number of {@code ~}, is stored with one more {@code ~} in front.
 */
public final class Names {
    private static final String RESERVED = "sessnode:";

    private Names() {
    }

    static boolean isReserved(String stored) {
        return stored.startsWith(RESERVED);
    }

    /** Returns the name under which the cluster has an attribute of the application. */
    public static String stored(String name) {
        return needsEscape(name) ? "~" + name : name;
    }

    static String visible(String stored) {
        return stored.startsWith("~") && needsEscape(stored) ? stored.substring(1) : stored;
    }

    private static boolean needsEscape(String name) {
        int i = 0;
        while (i < name.length() && name.charAt(i) == '~') {
            i++;
        }
        return i == name.length() || name.startsWith(RESERVED, i);
    }
}
