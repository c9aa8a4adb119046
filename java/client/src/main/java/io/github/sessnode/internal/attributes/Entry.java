package io.github.sessnode.internal.attributes;

import io.github.sessnode.Stamp;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The state of one attribute. The monitor of its {@link Attributes} guards it. */
final class Entry {
    private static final int REPLACED_MAX = 8;

    final String name; // as stored
    byte[] stored; // the newest value known to be in the cluster; null: none
    Stamp committed; // of this JVM's last commit of it; null: none
    IOException unreadable; // why stored cannot be deserialized

    Held held; // what the application sees; null: it is removed if pending or sending, otherwise stored is not deserialized yet
    boolean pending; // set or removed since the last take
    boolean sending; // part of the changes that are taken
    boolean unsure; // a commit of it has an unknown outcome, so stored may be wrong

    // Objects that a load has replaced while a request may still change them in place, oldest first.
    final List<Held> replaced = new ArrayList<>(0);

    Entry(String name) {
        this.name = name;
    }

    boolean exists() {
        return held != null || stored != null && unreadable == null && !pending && !sending;
    }

    boolean needsReading() {
        return held == null && exists();
    }

    void store(byte[] bytes) {
        if (!Arrays.equals(stored, bytes)) {
            stored = bytes;
            unreadable = null;
        }
    }

    /** Drops the object if it stands for another value than the stored one. */
    void settle() {
        if (held != null && !pending && !sending && !Arrays.equals(held.source, stored)) {
            hold(null);
        }
    }

    void hold(Held next) {
        replaced.remove(next);
        if (held != null && held != next && held.watched) {
            if (replaced.size() == REPLACED_MAX) {
                replaced.remove(0);
            }
            replaced.add(held);
        }
        held = next;
    }

    /** An object that the application has set or got. */
    static final class Held {
        final Object value; // of a reserved attribute: its bytes
        final boolean local;
        byte[] source; // the stored bytes that it stands for; null: none
        byte[] baseline; // its serialized form in this JVM when it equalled source, which another JVM may have written differently
        boolean watched; // a request may change it in place

        Held(Object value, boolean local) {
            this.value = value;
            this.local = local;
        }
    }
}
