package io.github.sessnode.internal.cluster;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.github.sessnode.internal.codec.Claim;
import io.github.sessnode.internal.codec.CommitRequest;
import io.github.sessnode.internal.codec.Ids;
import io.github.sessnode.internal.codec.LayoutMessage;
import io.github.sessnode.internal.transport.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;

/** The cluster's slots and their primaries, merged from what all connected nodes report. Any thread may use the public methods. */
public final class Layout {
    /**
     * How long the known cluster must have been gone before a node of another is accepted. One node that restarted alone is not enough:
     * the client finds the others, which have the sessions, sooner.
     */
    private static final long ADOPT_AFTER = MILLISECONDS.toNanos(3000);

    /** The highest claim of each slot; empty until the first layout. */
    private volatile AtomicReferenceArray<Claim> claims = new AtomicReferenceArray<>(0);
    private volatile Duration lifetimeMax = CommitRequest.LIFETIME_DEFAULT;

    private long cluster;
    /** The members that each connection has reported. */
    private final Map<Connection, Map<Long, String>> sources = new HashMap<>();
    private Map<Long, String> members = Map.of();
    private long lostAt;

    Layout() {
    }

    /** Returns the number of slots. */
    public int slots() {
        return claims.length();
    }

    /** Returns the slot of a session id or of a channel. */
    public int slotOf(String id) {
        return Ids.slotOf(id, slots());
    }

    /** Returns the boot of a slot's primary; 0 if none is known. */
    public long primary(int slot) {
        Claim claim = claim(slot);
        return claim == null ? 0 : claim.primary();
    }

    /** Returns the longest lifetime that all members allow a session. */
    public Duration lifetimeMax() {
        return lifetimeMax;
    }

    /** Returns a slot's highest claim, or null. It is the same object until a higher one is known. Any thread may call this. */
    Claim claim(int slot) {
        AtomicReferenceArray<Claim> all = claims;
        return slot >= 0 && slot < all.length() ? all.get(slot) : null;
    }

    /** Returns the addresses of the members by boot: those that any connected node believes alive, or else the last known. */
    Map<Long, String> members() {
        return members;
    }

    /** Merges a node's layout, and reports whether it replaced a cluster whose nodes are all gone. */
    boolean apply(Connection source, LayoutMessage message, long now) throws IOException {
        boolean isFirst = slots() == 0;
        boolean isOther = !isFirst && (message.cluster() != cluster || message.slots() != slots());
        if (isOther && (!sources.isEmpty() || now - lostAt < ADOPT_AFTER)) {
            throw new IOException(String.format("the node belongs to cluster %016x, not %016x", message.cluster(), cluster));
        }
        if (isOutnumbered(source, message.members())) {
            throw new IOException("the node is on the smaller side of a network partition, and may have stale sessions");
        }
        // Nodes that all restarted keep their cluster's id, but claim slots from the first epoch again.
        boolean isRestarted = !isFirst && sources.isEmpty() && Collections.disjoint(members.keySet(), message.members().keySet());
        AtomicReferenceArray<Claim> all = isFirst || isOther || isRestarted ? new AtomicReferenceArray<>(message.slots()) : claims;
        message.claims().forEach(claim -> raise(all, claim));
        if (message.lifetimeNanos() > 0) {
            lifetimeMax = Duration.ofNanos(message.lifetimeNanos());
        }
        cluster = message.cluster();
        claims = all;
        sources.put(source, message.members());
        mergeMembers();
        return isOther || isRestarted;
    }

    /** Applies a claim from a reply, and reports whether it is higher than the known one. */
    boolean learn(Claim claim) {
        return raise(claims, claim);
    }

    /** Drops the members that a connection has reported. */
    void forget(Connection source, long now) {
        if (sources.remove(source) != null) {
            lostAt = now;
            mergeMembers();
        }
    }

    /**
     * Reports whether a node that answers is on a larger side than the given members. A node that was cut off has claimed all slots, and
     * the client may reach it again before the other nodes do. Following its claims then would make sessions disappear until the merge.
     */
    private boolean isOutnumbered(Connection source, Map<Long, String> side) {
        return sources.entrySet().stream().anyMatch(other -> other.getKey() != source && other.getKey().isResponsive()
                && other.getValue().size() > side.size() && Collections.disjoint(other.getValue().keySet(), side.keySet()));
    }

    private static boolean raise(AtomicReferenceArray<Claim> all, Claim claim) {
        boolean isHigher = claim.slot() < all.length() && claim.outranks(all.get(claim.slot()));
        if (isHigher) {
            all.set(claim.slot(), claim);
        }
        return isHigher;
    }

    private void mergeMembers() {
        if (!sources.isEmpty()) {
            members = new HashMap<>();
            sources.values().forEach(members::putAll);
        }
    }
}
