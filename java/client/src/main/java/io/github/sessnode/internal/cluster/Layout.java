package io.github.sessnode.internal.cluster;

import io.github.sessnode.internal.codec.Ids;

/** The cluster's slots and their primaries, as this client knows them now. Any thread may read it. */
public final class Layout {
    private Layout() {
    }

    /** Returns the number of slots. */
    public int slots() {
        throw new UnsupportedOperationException();
    }

    /** Returns the slot of a session id or of a channel. */
    public int slotOf(String id) {
        return Ids.slotOf(id, slots());
    }

    /** Returns the boot of a slot's primary; 0 if none is known. */
    public long primary(int slot) {
        throw new UnsupportedOperationException();
    }
}
