package io.github.sessnode.internal.cluster;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.github.sessnode.KeyRefusedException;
import io.github.sessnode.SessnodeException;
import io.github.sessnode.UnavailableException;
import io.github.sessnode.internal.codec.Claim;
import io.github.sessnode.internal.codec.CommitRequest;
import io.github.sessnode.internal.codec.LoadRequest;
import io.github.sessnode.internal.codec.Reply;
import io.github.sessnode.internal.codec.Request;
import io.github.sessnode.internal.codec.Status;
import io.github.sessnode.internal.codec.UserRequest;
import io.github.sessnode.internal.codec.Writer;
import io.github.sessnode.internal.transport.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;

/**
 * One request in flight: it decides when and where to send it, until a reply is final or the deadline has passed. Several nodes may have
 * the request at once; its request id makes it take effect only once. After {@link #begin} it belongs to the I/O thread.
 */
final class Call {
    /** After this long without a reply, another node is asked too. It doubles with each attempt. */
    private static final long ATTEMPT_TIMEOUT_MIN = MILLISECONDS.toNanos(300);
    private static final long ATTEMPT_TIMEOUT_MAX = MILLISECONDS.toNanos(2000);
    private static final long NODE_WAIT_MAX = MILLISECONDS.toNanos(200);
    private static final long BACKOFF_MIN = MILLISECONDS.toNanos(5);
    private static final long BACKOFF_MAX = MILLISECONDS.toNanos(100);
    private static final long BACKOFF_WITHOUT_BUDGET = MILLISECONDS.toNanos(250);
    private static final long RETRY_AFTER_MAX = MILLISECONDS.toNanos(10_000);
    /** A refusal waits this long for the other attempts. A node that forwards a request answers within 2 s. */
    private static final long HOLD_MAX = MILLISECONDS.toNanos(2500);
    /** It does not wait for a node that has been silent this long. */
    private static final long HOLD_SILENCE_MAX = MILLISECONDS.toNanos(800);
    /** After this many attempts were lost with their connections, a retry needs a pause, because the request may be what ends them. */
    private static final int LOSSES_FREE = 2;

    private final Cluster cluster;
    private final long token;
    /** Null in a call that only waits for the first layout. */
    private final Request request;
    private final long deadline;
    private final Outcome outcome;

    private Writer frame;
    /** The deadline in the frame, in the cluster's time. It is fixed from the first attempt on: nodes remember a request until then. */
    private long notAfterMillis;

    /** The connections that may still reply. */
    private final List<Connection> asked = new ArrayList<>(2);
    private int slot = -1;
    /** The slot's claim when the last attempt was routed. */
    private Claim claim;
    private int attempts;
    /** The number of attempts that may have taken effect. */
    private int unsure;

    private long nextAt;
    /** The next attempt is not charged to the budget. */
    private boolean isFree = true;
    private long attemptTimeout;
    private long backoff = BACKOFF_MIN;
    private int pauses;
    /** The next attempt avoids this connection. */
    private Connection avoided;
    /** The last reply with a status to retry, for the error. */
    private Reply retried;
    /** A refusal that is final, but waits until {@link #nextAt} for the replies to other attempts. */
    private Reply refusal;
    /** It is null until a node has asked for a retry. */
    private ClosedSlot closedSlot;

    Call(Cluster cluster, long token, Request request, long now, Outcome outcome) {
        this.cluster = cluster;
        this.token = token;
        this.request = request;
        this.deadline = now + cluster.timeoutNanos();
        this.outcome = outcome;
        this.nextAt = now;
        this.attemptTimeout = ATTEMPT_TIMEOUT_MIN + (request != null && request.waits() ? NODE_WAIT_MAX : 0);
        if (request != null) {
            encode();
        }
    }

    long token() {
        return token;
    }

    Outcome outcome() {
        return outcome;
    }

    Writer frame() {
        return frame;
    }

    boolean awaits(Connection connection) {
        return asked.contains(connection);
    }

    /** On the caller's thread: books the first attempt and returns its connection, if the primary is connected and answers. */
    Connection begin(long now) {
        int slots = cluster.knownLayout().slots();
        if (request == null || slots == 0) {
            return null;
        }
        slot = request.slot(slots);
        claim = cluster.knownLayout().claim(slot);
        Connection primary = cluster.peers().primary(slot);
        if (primary == null || !primary.isResponsive() || cluster.clock().isInDoubt()) {
            return null;
        }
        encode();
        book(primary, now);
        return primary;
    }

    /** Takes back an attempt that did not fit into the connection's queue. The next one waits for room on the same connection. */
    void notSent(Connection connection, long now) {
        asked.remove(connection);
        attempts--;
        unsure--;
        retryAt(now + ThreadLocalRandom.current().nextLong(backoff / 2, backoff));
        backoff = Math.min(2 * backoff, BACKOFF_MAX);
    }

    /** Reacts to the passing of time, to lost connections and to a new layout. */
    void advance(long now) {
        if (asked.removeIf(Connection::isClosed) && asked.isEmpty() && refusal == null) {
            if (unsure > LOSSES_FREE) {
                pause(now);
            } else {
                retryAt(now);
            }
        }
        if (refusal != null) {
            if (now - nextAt >= 0 || now - deadline >= 0 || asked.stream().allMatch(to -> to.silence(now) >= HOLD_SILENCE_MAX)) {
                fail(Refusals.of(what(), refusal));
            }
        } else if (now - deadline >= 0) {
            fail(new UnavailableException(describeTimeout(), false, null));
        } else if (cluster.knownLayout().slots() == 0) {
            failIfKeyRefused();
        } else if (request == null) {
            cluster.finish(this, null, null);
        } else {
            followLayout(now);
            if (now - nextAt >= 0) {
                attempt(now);
            }
        }
    }

    void replied(Connection from, Reply reply, long now) {
        int status = reply.status();
        if (isDoubted(from, reply, now)) {
            asked.remove(from);
            unsure--;
            if (refusal == null && !isPrimaryAsked()) {
                pause(now);
            }
            advance(now);
            return;
        }
        if (status == Status.OK) { // perhaps from a backup that was not asked
            cluster.finish(this, reply, null);
            return;
        }
        if (!asked.remove(from)) {
            return;
        }
        if (Status.isRetryable(status)) {
            unsure -= reply.hadNoEffect() ? 1 : 0;
            retried = reply;
            if (refusal == null) {
                planRetry(from, reply, now);
            }
        } else if (!isCommit() || holdsEverywhere(reply)) {
            cluster.finish(this, null, Refusals.of(what(), reply));
            return;
        } else {
            unsure--;
            hold(reply, now);
        }
        advance(now);
    }

    /** Ends the call. If an attempt of a commit may have taken effect, the outcome is unknown whatever the failure says. */
    void fail(SessnodeException failure) {
        cluster.finish(this, null, isCommit() && unsure > 0 ? outcomeUnknown(failure) : failure);
    }

    /** Returns the failure of a call that its caller gives up, without knowing how far it has got. */
    SessnodeException abandoned(String why) {
        SessnodeException failure = new UnavailableException(what() + ": " + why, false, null);
        return isCommit() ? outcomeUnknown(failure) : failure;
    }

    String what() {
        return request == null ? "connect" : request.toString();
    }

    /** Reports whether a reply would be final, but must not be believed. A commit that any node has applied counts. */
    private boolean isDoubted(Connection from, Reply reply, long now) {
        boolean settlesCommit = isCommit() && (reply.status() == Status.OK || holdsEverywhere(reply));
        return !settlesCommit && asked.contains(from) && !Status.isRetryable(reply.status())
                && cluster.knownLayout().doubts(from, cluster.peers().primary(slot), slot, reply, now);
    }

    private boolean isCommit() {
        return request instanceof CommitRequest;
    }

    /** Reports whether a refusal settles a commit wherever else it was sent. */
    private static boolean holdsEverywhere(Reply reply) {
        return reply.status() == Status.BAD_REQUEST || reply.status() == Status.FORBIDDEN
                || reply.status() == Status.NOT_ENOUGH_COPIES && reply.copies() > 0;
    }

    private static SessnodeException outcomeUnknown(SessnodeException failure) {
        return new UnavailableException(failure.getMessage() + "; a node that has not answered may have applied the commit", true,
                failure instanceof UnavailableException ? null : failure);
    }

    private void followLayout(long now) {
        if (slot < 0) {
            slot = request.slot(cluster.knownLayout().slots());
        }
        Claim highest = cluster.knownLayout().claim(slot);
        if (highest != claim) {
            claim = highest;
            avoided = null;
            closedSlot = null;
            backoff = BACKOFF_MIN;
            if (!isPrimaryAsked()) {
                retryAt(now);
            }
        }
    }

    private void attempt(long now) {
        if (request instanceof UserRequest && asked.stream().anyMatch(to -> to.isResponsive() || to.silence(now) < HOLD_SILENCE_MAX)) {
            return; // It has no request id, so a second node would run it again. That is safe, but makes the user's other logins wait.
        }
        if (!isFree && isPrimaryAsked() && isQueued(cluster.peers().primary(slot), now)) {
            nextAt = now + ATTEMPT_TIMEOUT_MIN; // Another node would only add a second copy to the primary's load.
            return;
        }
        Connection target = isOverdue() ? routeOverdue() : route();
        if (target == null) {
            if (isOverdue() && asked.stream().noneMatch(Connection::isResponsive)) {
                fail(Refusals.of(what(), retried));
            } else {
                failIfKeyRefused();
            }
            return;
        }
        if (attempts == 0) {
            if (cluster.clock().isInDoubt()) {
                return; // The next tick asks for the time.
            }
            encode();
        }
        if (!isFree) {
            attemptTimeout = Math.min(2 * attemptTimeout, ATTEMPT_TIMEOUT_MAX);
            if (!cluster.budget().spend()) {
                nextAt = now + attemptTimeout;
                return;
            }
        }
        book(target, now);
        if (!target.send(frame)) {
            notSent(target, now);
        }
    }

    /** Makes the frame, or makes it again if the client has learned another time meanwhile. No attempt has been sent. */
    private void encode() {
        long notAfter = cluster.timeMillis() + (deadline - cluster.now()) / 1_000_000;
        if (frame == null || Math.abs(notAfter - notAfterMillis) > ClusterClock.TOLERANCE) {
            notAfterMillis = notAfter;
            frame = request.frame(token, new Request.Envelope(cluster.clientId(), token, notAfter));
        }
    }

    /** Reports whether the attempt is probably late because it, or its reply, waits behind other traffic. */
    private boolean isQueued(Connection primary, long now) {
        return request instanceof LoadRequest ? primary.isBusy(now) : primary.holds(frame);
    }

    /**
     * Picks a connection that has no open attempt: the primary's, or else any that does not stray, because nodes forward requests. Silent
     * ones come last.
     */
    private Connection route() {
        Connection primary = cluster.peers().primary(slot);
        if (primary != null && primary != avoided && primary.isResponsive() && !asked.contains(primary)) {
            return primary;
        }
        Predicate<Connection> mayBeAsked = to -> !asked.contains(to) && !cluster.knownLayout().strays(to, primary, slot);
        Connection other = cluster.peers().any(to -> to != avoided && to.isResponsive() && mayBeAsked.test(to));
        if (other == null) {
            other = cluster.peers().any(to -> to.isResponsive() && mayBeAsked.test(to));
        }
        return other != null ? other : cluster.peers().any(mayBeAsked);
    }

    private boolean isOverdue() {
        return closedSlot != null && closedSlot.isOverdue();
    }

    private Connection routeOverdue() {
        Connection primary = cluster.peers().primary(slot);
        Predicate<Connection> mayBeAsked =
                to -> closedSlot.isWorthAsking(to) && !asked.contains(to) && !cluster.knownLayout().strays(to, primary, slot);
        return primary != null && mayBeAsked.test(primary) ? primary : cluster.peers().any(mayBeAsked);
    }

    private void book(Connection target, long now) {
        asked.add(target);
        attempts++;
        unsure++;
        avoided = null;
        isFree = false;
        nextAt = now + attemptTimeout;
    }

    /** A reply that names a newer claim needs no pause; {@link #followLayout} ends it. */
    private void planRetry(Connection from, Reply reply, long now) {
        if (closedSlot == null) {
            closedSlot = new ClosedSlot(cluster.timeoutNanos());
        }
        closedSlot.refused(from, reply);
        if (isOverdue()) {
            retryAt(now);
        } else if (reply.status() == Status.OVERLOADED) {
            long wait = Math.max(backoff / 2, Math.min(reply.retryAfterNanos(), RETRY_AFTER_MAX));
            wait += ThreadLocalRandom.current().nextLong(wait / 2);
            backoff = Math.min(2 * backoff, BACKOFF_MAX);
            if (now + wait - deadline > 0 || !cluster.budget().spend()) {
                hold(reply, now);
            } else {
                retryAt(now + wait);
            }
        } else if (!isPrimaryAsked() && cluster.knownLayout().claim(slot) == claim) {
            pause(now);
            // A deposed primary may not know yet that it was replaced, so every second retry goes elsewhere.
            avoided = ++pauses % 2 == 0 ? from : null;
        }
    }

    private void pause(long now) {
        retryAt(now + (cluster.budget().spend() ? ThreadLocalRandom.current().nextLong(backoff / 2, backoff) : BACKOFF_WITHOUT_BUDGET));
        backoff = Math.min(2 * backoff, BACKOFF_MAX);
    }

    private void retryAt(long time) {
        nextAt = time;
        isFree = true;
    }

    private void hold(Reply reply, long now) {
        if (refusal == null) {
            refusal = reply;
            nextAt = unsure == 0 ? now : now + HOLD_MAX;
        } else if (unsure == 0) {
            nextAt = now;
        }
    }

    private boolean isPrimaryAsked() {
        Connection primary = cluster.peers().primary(slot);
        return primary != null && primary.isResponsive() && asked.contains(primary);
    }

    private void failIfKeyRefused() {
        Peer refuser = cluster.peers().refuser();
        if (refuser != null) {
            fail(new KeyRefusedException(what() + ": " + refuser, refuser.failure()));
        }
    }

    private String describeTimeout() {
        StringBuilder text = new StringBuilder(what()).append(attempts == 0 ? ": no node could be asked" : ": no final answer");
        text.append(" within ").append(cluster.timeoutNanos() / 1_000_000).append(" ms");
        if (retried != null) {
            text.append("; ").append(Refusals.describe(retried));
        }
        asked.forEach(connection -> text.append("; ").append(cluster.peers().nameOf(connection)).append(" has not answered"));
        String failures = cluster.peers().describeFailures();
        return text.append(failures.isEmpty() ? "" : "; ").append(failures).toString();
    }
}
