package io.github.sessnode.internal.codec;

import java.util.Arrays;

/** The assignment of a slot to a primary, reduced to what a client needs to route and to tell which of two is newer. */
public final class Claim {
    static final int SLOTS_MAX = 65_536;
    private static final int LIST_MAX = 16;

    private final int slot;
    private final long primary;
    /** The epochs at which the slot was emptied, then the claim's own. */
    private final long[] rank;
    private final long seen;

    private Claim(int slot, long primary, long[] rank, long seen) {
        this.slot = slot;
        this.primary = primary;
        this.rank = rank;
        this.seen = seen;
    }

    public int slot() {
        return slot;
    }

    /** Returns the boot of the primary. */
    public long primary() {
        return primary;
    }

    /** Reports whether this claim is higher than another of its slot, which may be null. */
    public boolean outranks(Claim other) {
        if (other == null) {
            return true;
        }
        int order = Arrays.compareUnsigned(rank, other.rank);
        return order != 0 ? order > 0 : seen != other.seen ? seen > other.seen : Long.compareUnsigned(primary, other.primary) > 0;
    }

    static long[] readBoots(Reader in) {
        long[] boots = new long[in.count(SLOTS_MAX)];
        Arrays.setAll(boots, i -> in.u64());
        return boots;
    }

    /** Reads the fields of a claim's record; null if the claim is absent. */
    static Claim read(Reader in, long[] boots) {
        if (!in.hasMore()) {
            return null;
        }
        int slot = in.u31();
        long epoch = in.uvarint();
        int primary = in.u31();
        if (primary >= boots.length) {
            throw new MalformedException("a claim names boot " + primary + " of " + boots.length);
        }
        for (int backups = in.count(LIST_MAX); backups > 0; backups--) {
            in.uvarint();
        }
        long[] rank = new long[in.count(LIST_MAX) + 1];
        Arrays.setAll(rank, i -> i < rank.length - 1 ? in.uvarint() : epoch);
        return new Claim(slot, boots[primary], rank, in.uvarint());
    }
}
