package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.attributes.Entry.Reading;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Turns the stored values of one session into objects, which other threads see only after their activation. */
final class Deserializer {
    private static final String QUARANTINE = "sessnode:quarantine:";
    private static final int NAME_BYTES_MAX = 256; // the nodes' default limit
    /** After this time a thread activates an object of its own, because the thread that it waits for may need one of its locks. */
    private static final Duration ACTIVATION_WAIT = Duration.ofSeconds(1);

    /** Its monitor guards the entries. */
    private final Attributes attributes;
    private final Serializer serializer;
    private final Unreadable policy;
    private final BiConsumer<String, IOException> onUnreadable;
    private volatile Consumer<Object> activator = value -> { };

    Deserializer(Attributes attributes, Serializer serializer, Unreadable policy, BiConsumer<String, IOException> onUnreadable) {
        this.attributes = attributes;
        this.serializer = serializer;
        this.policy = policy;
        this.onUnreadable = onUnreadable;
    }

    void activatedBy(Consumer<Object> step) {
        activator = step;
    }

    /** Throws if an entry has an unreadable value, and the policy says so. The caller has the monitor of the attributes. */
    void checkReadable(Entry entry) {
        if (policy == Unreadable.FAIL && entry.unreadable != null && !entry.isPending()) {
            throw new IllegalStateException("session attribute \"" + Names.visible(entry.name)
                    + "\" cannot be deserialized; set or remove it", entry.unreadable);
        }
    }

    /** Gives an entry its object, or if {@code mayWait} is set waits for a thread that is doing so. */
    void read(Entry entry, boolean mayWait) {
        Reading reading;
        byte[] bytes;
        synchronized (attributes) {
            if (!entry.needsReading()) {
                return;
            }
            bytes = entry.stored;
            if (!mayWait || entry.readings.isEmpty() || entry.readings.get(0).thread == Thread.currentThread()) {
                entry.readings.add(0, new Reading());
            }
            reading = entry.readings.get(0);
        }
        if (reading.thread != Thread.currentThread()) {
            Waits.uninterruptibly(reading.done::await, ACTIVATION_WAIT);
            return;
        }
        try {
            reading.value = serializer.deserialize(bytes);
            activator.accept(reading.value);
            publish(entry, bytes, new Held(entry, reading.value, false));
        } catch (IOException e) {
            if (markUnreadable(entry, bytes, e)) {
                onUnreadable.accept(Names.visible(entry.name), e);
            }
        } finally {
            synchronized (attributes) {
                entry.readings.remove(reading);
            }
            reading.done.countDown();
        }
    }

    private void publish(Entry entry, byte[] bytes, Held held) {
        byte[] own = held.mutable ? Sample.take(serializer, held.value, bytes).bytes() : null;
        held.source = bytes;
        held.baseline = own == null ? bytes : own; // A value that cannot be serialized is usable, and the commit reports the failure.
        synchronized (attributes) {
            if (entry.needsReading() && entry.stored == bytes) {
                held.writtenTick = entry.writtenTick;
                entry.held = held;
            }
        }
    }

    private boolean markUnreadable(Entry entry, byte[] bytes, IOException cause) {
        synchronized (attributes) {
            if (!entry.needsReading() || entry.stored != bytes) {
                return false;
            }
            entry.unreadable = cause;
            if (policy == Unreadable.QUARANTINE) {
                attributes.setReserved(quarantineName(entry.name), bytes);
                attributes.set(null, Names.visible(entry.name), null);
            }
            return true;
        }
    }

    private static String quarantineName(String stored) {
        String name = QUARANTINE + stored;
        while (name.getBytes(StandardCharsets.UTF_8).length > NAME_BYTES_MAX) {
            name = name.substring(0, name.offsetByCodePoints(name.length(), -1));
        }
        return name;
    }
}
