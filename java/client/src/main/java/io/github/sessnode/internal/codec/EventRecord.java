package io.github.sessnode.internal.codec;

import io.github.sessnode.SessionEvent;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** A decoded event record. */
public record EventRecord(String id, Kind kind, boolean contentsDropped, String sessionId, String previousId, String principal,
        Instant time, Instant created, Instant lastAccessed, long count, int attempt, Map<String, byte[]> contents)
        implements SessionEvent {
    /** In the order of their numbers, from 1. */
    static final List<Kind> KINDS = List.of(Kind.CREATED, Kind.RENEWED, Kind.DESTROYED, Kind.EXPIRED, Kind.DROPPED);

    private static final String ATTRIBUTE = "sessnode:event";

    /** Decodes a delivery. It returns null for a kind that a newer release has added. */
    public static EventRecord of(Consume.Delivery delivery) {
        Map<String, byte[]> contents = new HashMap<>();
        for (SessionRecord.Entry entry : delivery.record().attributes()) {
            if (entry.value() != null) {
                contents.put(entry.name(), entry.value());
            }
        }
        byte[] fields = contents.remove(ATTRIBUTE);
        if (fields == null) {
            throw new MalformedException("an event record lacks " + ATTRIBUTE);
        }
        Reader in = new Reader(fields);
        String id = HexFormat.of().formatHex(in.raw(16));
        int kind = in.u8();
        if (kind < 1 || kind > KINDS.size()) {
            return null;
        }
        return new EventRecord(id, KINDS.get(kind - 1), (in.u8() & 1) != 0, in.text(), in.text(), in.text(), time(in), time(in), time(in),
                in.uvarint(), delivery.attempt(), Collections.unmodifiableMap(contents));
    }

    /** Leaves out the session's id and contents. */
    @Override
    public String toString() {
        return kind + " event " + id;
    }

    private static Instant time(Reader in) {
        return Instant.ofEpochMilli(in.uvarint());
    }
}
