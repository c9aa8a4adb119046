package io.github.sessnode.spring;

import java.util.Map;
import java.util.WeakHashMap;

/**
 * The former ids of the session copies that have changed their id. Spring Session invalidates a session by its new id, under which the
 * cluster does not know it before the next save.
 */
final class Renewals {
    /** By new id, guarded by the monitor. The copy refers to that string, so an entry goes with its copy. */
    private final Map<String, String> formerIds = new WeakHashMap<>();

    synchronized void add(String newId, String formerId) {
        formerIds.put(newId, formerId);
    }

    /** Returns null if no copy in this JVM has changed to the id. */
    synchronized String formerId(String newId) {
        return formerIds.get(newId);
    }
}
