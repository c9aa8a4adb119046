package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.attributes.Holder.Write;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The serialized values that one commit may have to store. Serializing runs the application's code, so it precedes the commit's turn. */
public final class Snapshot {
    /** Has no values. It serves a caller who only needs the turn. */
    public static final Snapshot EMPTY = new Snapshot(null, null, 0);

    /** Of several changes to one attribute, the newest comes first. */
    final List<Change> changes = new ArrayList<>();
    private final Holder holder; // This is null outside a request.
    private final Claims claims;
    private final long tick;

    Snapshot(Holder holder, Claims claims, long tick) {
        this.holder = holder;
        this.claims = claims;
        this.tick = tick;
    }

    /** Reports whether an attribute was set, removed or changed in place. */
    public boolean mayChange(String name) {
        return changes.stream().anyMatch(change -> change.entry.name.equals(Names.stored(name)) && differs(change));
    }

    /** Reports whether any of the application's attributes was set, removed or changed in place. */
    public boolean mayChange() {
        return changes.stream().anyMatch(change -> !Names.isReserved(change.entry.name) && differs(change));
    }

    /** Returns the objects of which the commit may store one as an attribute's value. */
    public List<Object> objects(String name) {
        String stored = Names.stored(name);
        return changes.stream().filter(change -> change.entry.name.equals(stored) && change.held != null)
                .map(change -> change.held.value).toList();
    }

    /** Adds what the holder has to store of an attribute. The caller has the monitor of the attributes. */
    void collect(Entry entry) {
        int first = changes.size();
        Held current = entry.held;
        if (entry.isPending() && entry.writer == null || current != null && (holder == null ? current.lent : current.due)) {
            add(first, entry, current, entry.writtenTick);
        }
        Holder.Part part = holder == null ? null : holder.parts.get(entry);
        if (part == null) {
            return;
        }
        Write write = part.write;
        for (Held claim : part.claims) {
            if (claim.writtenTick >= Math.max(entry.settledTick, write == null ? 0 : write.tick())) {
                add(first, entry, claim, claim.writtenTick);
            }
        }
        if (write != null && write.tick() > entry.settledTick) {
            add(first, entry, write.held(), write.tick());
        }
    }

    private static boolean differs(Change change) {
        return change.sample != null && (change.explicit || !Arrays.equals(change.sample.bytes(), change.held.baseline));
    }

    private void add(int first, Entry entry, Held held, long writtenTick) {
        for (int i = first; i < changes.size(); i++) {
            if (changes.get(i).held == held) {
                return;
            }
        }
        changes.add(new Change(entry, held, writtenTick, tick, holder, claims));
    }
}
