package io.github.sessnode.internal.attributes;

import io.github.sessnode.Commit;
import io.github.sessnode.SessionVersion;
import io.github.sessnode.Stamp;
import io.github.sessnode.internal.attributes.Entry.Held;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The attributes of one session, which parallel requests may share. No code of the application runs under its monitor.
 *
 * <pre>{@code
 * attributes.loaded(client.load(id));
 * attributes.get("cart");
 * try (Attributes.Changes changes = attributes.take(timeout)) {
 *     changes.failures().forEach(log);
 *     if (!changes.values().isEmpty()) {
 *         changes.confirm(client.commit(changes.addTo(Commit.update(id))).stamp()); // if it throws, close puts the changes back
 *     }
 * }
 * }</pre>
 */
public final class Attributes {
    private static final String QUARANTINE = "sessnode:quarantine:";
    private static final int NAME_BYTES_MAX = 256; // the nodes' default limit
    private static final int SERIALIZE_ATTEMPTS = 3;

    private final Serializer serializer;
    private final Unreadable policy;
    private final BiConsumer<String, IOException> onUnreadable;

    // The monitor guards these fields and the entries.
    private final Map<String, Entry> entries = new HashMap<>(); // by stored name
    private Stamp loaded; // of the newest load; null: none
    private boolean taken; // changes are taken, and not closed yet

    /**
     * Makes an empty set of attributes.
     *
     * @param onUnreadable gets the name and the cause, once for each stored value that cannot be deserialized, on the thread that asked
     */
    public Attributes(Serializer serializer, Unreadable policy, BiConsumer<String, IOException> onUnreadable) {
        this.serializer = serializer;
        this.policy = policy;
        this.onUnreadable = onUnreadable;
    }

    /**
     * Applies a loaded version. Objects whose stored value is unchanged stay, and so do changes that are not committed yet. Loads may
     * come out of order: none undoes a later load or commit. Do not pass the version that a commit predicts.
     */
    public void loaded(SessionVersion version) {
        Map<String, byte[]> values = new HashMap<>();
        version.attributes().forEach(attribute -> values.put(attribute.name(), attribute.value()));
        loaded(version.stamp(), values);
    }

    /**
     * Like {@link #loaded(SessionVersion)}. For the contents of an event, pass {@link Stamp#ZERO} to new attributes.
     *
     * @param values all stored attributes by stored name, reserved ones included; the arrays must not change afterwards
     */
    public synchronized void loaded(Stamp version, Map<String, byte[]> values) {
        if (loaded != null && version.compareTo(loaded) < 0) {
            return;
        }
        loaded = version;
        values.keySet().forEach(this::entry);
        for (Entry entry : entries.values()) {
            if (entry.committed == null || entry.committed.compareTo(version) <= 0) {
                entry.committed = null;
                entry.store(values.get(entry.name));
                entry.settle();
            }
        }
        entries.values().removeIf(e -> e.stored == null && e.held == null && e.committed == null && !e.pending && !e.sending
                && e.replaced.isEmpty());
    }

    /** Returns an attribute, or null. It is the same object until its stored value changes. */
    public Object get(String name) {
        String key = Names.stored(name);
        while (true) { // repeats only if the attribute changed while it was read
            Entry entry;
            byte[] bytes;
            synchronized (this) {
                entry = entries.get(key);
                if (entry == null || !entry.needsReading()) {
                    return entry == null ? null : handOut(entry);
                }
                bytes = entry.stored;
            }
            read(entry, bytes);
        }
    }

    /** Returns a copy of the names, without those that have proved unreadable. It deserializes nothing. */
    public synchronized Set<String> names() {
        Set<String> names = new TreeSet<>();
        for (Entry entry : entries.values()) {
            if (entry.exists() && !Names.isReserved(entry.name)) {
                names.add(Names.visible(entry.name));
            }
        }
        return names;
    }

    /** Returns a copy of the attributes that exist as objects in this JVM, local ones included. It deserializes nothing. */
    public synchronized Map<String, Object> objects() {
        Map<String, Object> objects = new TreeMap<>();
        for (Entry entry : entries.values()) {
            if (entry.held != null && !Names.isReserved(entry.name)) {
                objects.put(Names.visible(entry.name), entry.held.value);
            }
        }
        return objects;
    }

    /** Sets an attribute, or with null removes it. The value is serialized when the changes are taken. */
    public void set(String name, Object value) {
        Names.checkEncodable(name);
        put(Names.stored(name), value, false);
    }

    /** Sets an attribute that stays in this JVM, until another server stores one of that name. A stored value is removed. */
    public void setLocal(String name, Object value) {
        put(Names.stored(name), Objects.requireNonNull(value, "value"), true);
    }

    /** Removes an attribute, also an unreadable one. */
    public void remove(String name) {
        put(Names.stored(name), null, false);
    }

    /** Returns the bytes of an attribute whose name begins with {@code sessnode:}, or null. The caller must not change them. */
    public synchronized byte[] getReserved(String name) {
        Entry entry = entries.get(checkReserved(name));
        if (entry == null || !entry.exists()) {
            return null;
        }
        return entry.held == null ? entry.stored : (byte[]) entry.held.value;
    }

    /** Sets the bytes of an attribute whose name begins with {@code sessnode:}, or with null removes it. */
    public void setReserved(String name, byte[] value) {
        put(checkReserved(name), value, false);
    }

    /**
     * Tells that no request uses the session any more. Commits then skip each object until it is handed out again. Call it after the
     * last request's commit, if the attributes are kept for later requests.
     */
    public synchronized void idle() {
        for (Entry entry : entries.values()) {
            entry.replaced.clear();
            if (entry.held != null) {
                entry.held.watched = false;
            }
        }
    }

    /**
     * Takes what has changed, for one commit. The caller must close the result. It waits until the changes taken before are closed:
     * two commits in flight could overtake each other, and a request could answer while another still carries its changes.
     *
     * @throws TimeoutException if the earlier changes are still open after the timeout
     */
    public Changes take(Duration timeout) throws TimeoutException {
        List<Change> candidates = awaitTurn(timeout);
        Changes changes = new Changes(candidates);
        boolean complete = false;
        try {
            candidates.forEach(changes::examine);
            complete = true;
            return changes;
        } finally {
            if (!complete) {
                changes.close();
            }
        }
    }

    private Entry entry(String key) {
        return entries.computeIfAbsent(key, Entry::new);
    }

    private static String checkReserved(String name) {
        if (!Names.isReserved(name)) {
            throw new IllegalArgumentException("\"" + name + "\" does not begin with sessnode:");
        }
        return name;
    }

    private Object handOut(Entry entry) {
        if (entry.held != null) {
            watch(entry, entry.held);
            return entry.held.value;
        }
        if (policy == Unreadable.FAIL && entry.unreadable != null && !entry.pending && !entry.sending) {
            throw new IllegalStateException("session attribute \"" + Names.visible(entry.name)
                    + "\" cannot be deserialized; set or remove it", entry.unreadable);
        }
        return null;
    }

    private static void watch(Entry entry, Held held) {
        held.watched = !held.local && !Names.isReserved(entry.name) && !Serializer.isImmutable(held.value);
    }

    private void read(Entry entry, byte[] bytes) {
        Held held;
        try {
            held = new Held(serializer.deserialize(bytes), false);
        } catch (IOException e) {
            if (markUnreadable(entry, bytes, e)) {
                onUnreadable.accept(Names.visible(entry.name), e);
            }
            return;
        }
        held.source = bytes;
        try {
            held.baseline = Serializer.isImmutable(held.value) ? bytes : serializer.serialize(held.value);
        } catch (IOException e) {
            held.baseline = bytes; // the value is usable, and the commit reports the failure
        }
        synchronized (this) {
            if (entry.needsReading() && entry.stored == bytes) {
                entry.held = held;
            }
        }
    }

    private synchronized boolean markUnreadable(Entry entry, byte[] bytes, IOException cause) {
        if (!entry.needsReading() || entry.stored != bytes) {
            return false;
        }
        entry.unreadable = cause;
        if (policy == Unreadable.QUARANTINE) {
            String to = QUARANTINE + entry.name;
            while (to.getBytes(StandardCharsets.UTF_8).length > NAME_BYTES_MAX) {
                to = to.substring(0, to.offsetByCodePoints(to.length(), -1));
            }
            put(to, bytes, false);
            put(entry.name, null, false);
        }
        return true;
    }

    private synchronized void put(String key, Object value, boolean local) {
        Entry entry = entry(key);
        if (value == null) {
            entry.held = null;
        } else {
            if (entry.held == null || entry.held.value != value || entry.held.local != local) {
                entry.held = new Held(value, local);
            }
            watch(entry, entry.held);
        }
        entry.replaced.clear();
        entry.pending = true;
    }

    private synchronized List<Change> awaitTurn(Duration timeout) throws TimeoutException {
        long deadline = System.nanoTime() + timeout.toNanos();
        boolean interrupted = false;
        try {
            while (taken) {
                long leftNanos = deadline - System.nanoTime();
                if (leftNanos <= 0) {
                    throw new TimeoutException("another commit of the session is still in flight after " + timeout.toMillis() + " ms");
                }
                try {
                    TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
                } catch (InterruptedException e) {
                    interrupted = true; // an interrupted request must still save its changes
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        taken = true;
        List<Change> candidates = new ArrayList<>();
        for (Entry entry : entries.values()) {
            if (entry.pending || entry.held != null && entry.held.watched) {
                candidates.add(new Change(entry, entry.held, entry.pending));
            }
            for (int i = entry.replaced.size() - 1; i >= 0; i--) {
                candidates.add(new Change(entry, entry.replaced.get(i), false));
            }
            entry.sending = entry.pending;
            entry.pending = false;
        }
        return candidates;
    }

    /** Returns the bytes to store, or null to store none. */
    private byte[] encode(Entry entry, Held held) throws IOException {
        if (held == null || held.local) {
            return null;
        }
        if (Names.isReserved(entry.name)) {
            return (byte[]) held.value;
        }
        for (int attempt = 1; ; attempt++) {
            try {
                return serializer.serialize(held.value);
            } catch (IOException e) {
                // A parallel request may be changing a collection in the value.
                if (attempt == SERIALIZE_ATTEMPTS || !(e.getCause() instanceof ConcurrentModificationException)) {
                    throw e;
                }
            }
        }
    }

    /** An object, or a removal, that may have to be committed. */
    private static final class Change {
        final Entry entry;
        final Held held;
        final boolean explicit; // by set or remove
        byte[] bytes;
        boolean sent;

        Change(Entry entry, Held held, boolean explicit) {
            this.entry = entry;
            this.held = held;
            this.explicit = explicit;
        }
    }

    /** The changes of one commit. One thread uses it. */
    public final class Changes implements AutoCloseable {
        private final List<Change> candidates;
        private final Map<String, byte[]> values = new TreeMap<>();
        private final Map<String, IOException> failures = new TreeMap<>();
        private boolean closed;

        private Changes(List<Change> candidates) {
            this.candidates = candidates;
        }

        /** Returns what to commit, by stored name. A null value removes the attribute. */
        public Map<String, byte[]> values() {
            return Collections.unmodifiableMap(values);
        }

        /** Adds {@link #values} to a commit, and returns that. */
        public Commit addTo(Commit commit) {
            values.forEach((name, value) -> {
                if (value == null) {
                    commit.remove(name);
                } else {
                    commit.set(name, value);
                }
            });
            return commit;
        }

        /** Returns the attributes that could not be serialized. Each keeps its stored value, and the next take tries it again. */
        public Map<String, IOException> failures() {
            return Collections.unmodifiableMap(failures);
        }

        /** Tells that the commit succeeded with the given stamp, and closes the changes. */
        public void confirm(Stamp stamp) {
            Objects.requireNonNull(stamp, "stamp");
            finish(change -> {
                Entry entry = change.entry;
                if (change.held != null) {
                    change.held.source = change.bytes;
                    change.held.baseline = change.bytes;
                }
                if (loaded == null || loaded.compareTo(stamp) < 0) {
                    entry.store(change.bytes);
                    entry.committed = stamp;
                }
                entry.unsure = false;
            });
        }

        /** Drops the changes and closes them. Use it when the cluster has refused them, or they would fail every later commit too. */
        public void discard() {
            finish(change -> {
                if (!change.entry.pending) {
                    change.entry.held = null;
                }
                change.entry.unsure = true;
            });
        }

        /** Puts the changes back for the next commit, unless they are confirmed or discarded. */
        @Override
        public void close() {
            finish(change -> {
                change.entry.pending = true;
                change.entry.unsure = true;
            });
        }

        private void examine(Change change) {
            Entry entry = change.entry;
            Held held = change.held;
            if (values.containsKey(entry.name)) {
                return; // of two changed objects of one attribute, the newer wins
            }
            try {
                change.bytes = encode(entry, held);
            } catch (IOException e) {
                failures.put(Names.visible(entry.name), e);
                return;
            }
            synchronized (Attributes.this) {
                boolean asBefore = held != null && held.baseline != null && Arrays.equals(change.bytes, held.baseline);
                if (change.explicit) {
                    boolean asStored = Arrays.equals(change.bytes, entry.stored) || asBefore && Arrays.equals(held.source, entry.stored);
                    change.sent = entry.unsure || !asStored;
                    if (!change.sent) {
                        entry.sending = false;
                        if (held != null) {
                            held.source = entry.stored;
                            held.baseline = change.bytes;
                        }
                    }
                } else if (!asBefore) {
                    change.sent = true;
                    entry.sending = true;
                    if (!entry.pending) {
                        entry.hold(held);
                    }
                }
                if (change.sent) {
                    values.put(entry.name, change.bytes);
                }
            }
        }

        private void finish(Consumer<Change> outcome) {
            synchronized (Attributes.this) {
                if (closed) {
                    return;
                }
                closed = true;
                for (Change change : candidates) {
                    if (change.sent) {
                        outcome.accept(change);
                    } else if (change.explicit && change.entry.sending) {
                        change.entry.pending = true; // it was not serialized
                    }
                }
                for (Change change : candidates) {
                    change.entry.sending = false;
                    change.entry.settle();
                }
                taken = false;
                Attributes.this.notifyAll();
            }
        }
    }
}
