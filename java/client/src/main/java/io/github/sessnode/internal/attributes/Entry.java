package io.github.sessnode.internal.attributes;

import io.github.sessnode.Stamp;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The state of one attribute. The monitor of its {@link Attributes} guards it. */
final class Entry {
    final String name; // as stored
    byte[] stored; // the newest value known to be in the cluster; null: none
    Stamp committed; // of this JVM's last commit of it; null: none
    IOException unreadable; // why stored cannot be deserialized

    Held held; // what the application sees; null: it is removed if a write is pending, otherwise stored is not deserialized yet
    boolean sending; // part of the changes that are taken
    boolean unsure; // a commit of it has an unknown outcome, so stored may be wrong

    // Ticks count the events of one session in this JVM.
    long writtenTick; // of the last call that set or removed the attribute
    long settledTick; // of the last such call that is stored or discarded
    Holder writer; // the request that commits the pending write; null: any commit does

    /** The threads that are deserializing and activating the stored value. */
    final List<Reading> readings = new ArrayList<>(0);

    Entry(String name) {
        this.name = name;
    }

    boolean isPending() {
        return writtenTick > settledTick;
    }

    boolean exists() {
        return held != null || stored != null && unreadable == null && !isPending();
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
        if (held != null && !isPending() && !sending && !Arrays.equals(held.source, stored)) {
            held = null;
        }
    }

    /** Returns the object that this thread is activating, or null. */
    Object activating() {
        for (Reading reading : readings) {
            if (reading.thread == Thread.currentThread()) {
                return reading.value;
            }
        }
        return null;
    }

    /** One thread's work on an object that no other thread may see yet. */
    static final class Reading {
        final Thread thread = Thread.currentThread();
        final CompletableFuture<Void> done = new CompletableFuture<>();
        Object value;
    }

    /** An object that the application has set or got. Its volatile fields are also used without the monitor. */
    static final class Held {
        final Object value; // of a reserved attribute: its bytes
        final boolean local;
        final boolean mutable; // the application can change its stored form in place
        byte[] source; // the stored bytes that it stands for; null: none
        volatile byte[] baseline; // its serialized form in this JVM when it equalled source, which another JVM may have written differently
        long writtenTick; // the entry's, when this object last became its value
        long storedTick; // when the state was sampled that was stored last

        volatile long handouts; // grows whenever some code may begin to change it
        boolean lent; // code outside any request has it, and never says when it is done
        boolean due; // it is lent, and requests look for changes although they did not get it
        volatile boolean postponed; // the last commit found no state that it could store
        volatile Probe<Sample> stuckSample;
        volatile Probe<Boolean> stuckPass;
        volatile Object passing; // the monitor that the last pass has come to

        Held(Entry entry, Object value, boolean local) {
            this.value = value;
            this.local = local;
            passing = value;
            mutable = !local && !Names.isReserved(entry.name) && !Serializer.isImmutable(value);
        }
    }
}
