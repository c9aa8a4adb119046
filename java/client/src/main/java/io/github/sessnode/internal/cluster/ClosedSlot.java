package io.github.sessnode.internal.cluster;

import io.github.sessnode.internal.codec.Reply;
import io.github.sessnode.internal.transport.Connection;
import java.util.HashSet;
import java.util.Set;

/**
 * Counts the timeout of a call from the moment at which its slot closed, because a call that waits holds a thread that other visitors need.
 * Once that timeout has passed, the call asks each other node that responds, since one of them may be on the side of a network partition
 * that serves the slot. Then it fails.
 */
final class ClosedSlot {
    private static final int REFUSALS_MAX = 8;

    private final long timeoutNanos;
    private final Set<Connection> refusers = new HashSet<>();

    ClosedSlot(long timeoutNanos) {
        this.timeoutNanos = timeoutNanos;
    }

    /** Takes a reply with a status to retry. A node that does not call the slot closed may serve it soon, so the call waits again. */
    void refused(Connection from, Reply reply) {
        boolean isStillClosed = isOverdue() && reply.closedForNanos() > 0; // A node that has just joined reports a shorter time.
        if (isStillClosed || reply.closedForNanos() >= timeoutNanos) {
            refusers.add(from);
        } else {
            refusers.clear();
        }
    }

    /** Reports whether the slot has been closed for the whole timeout. */
    boolean isOverdue() {
        return !refusers.isEmpty();
    }

    /** Reports whether a call that is overdue should still ask a node. */
    boolean isWorthAsking(Connection node) {
        return node.isResponsive() && !refusers.contains(node) && refusers.size() < REFUSALS_MAX;
    }
}
