package io.github.sessnode.internal.cluster;

import io.github.sessnode.ConflictException;
import io.github.sessnode.KeyRefusedException;
import io.github.sessnode.LimitException;
import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessnodeException;
import io.github.sessnode.UnavailableException;
import io.github.sessnode.internal.codec.Ids;
import io.github.sessnode.internal.codec.Reply;
import io.github.sessnode.internal.codec.Status;

/** Turns the status of a reply into an exception. */
final class Refusals {
    private Refusals() {
    }

    /** The message begins with {@code what}, which names the request. */
    static SessnodeException of(String what, Reply reply) {
        String message = what + ": " + describe(reply);
        return switch (reply.status()) {
            case Status.NOT_FOUND -> new SessionEndedException(message, SessionEndedException.Reason.NOT_FOUND);
            case Status.DESTROYED -> new SessionEndedException(message, SessionEndedException.Reason.LOGGED_OUT);
            case Status.EXPIRED -> new SessionEndedException(message, SessionEndedException.Reason.EXPIRED);
            case Status.EXISTS -> new ConflictException(message, ConflictException.Reason.EXISTS);
            case Status.CHANGED -> new ConflictException(message, ConflictException.Reason.CHANGED);
            case Status.LOCKED -> new ConflictException(message, ConflictException.Reason.LOCKED);
            case Status.LOCK_LOST -> new ConflictException(message, ConflictException.Reason.LOCK_LOST);
            case Status.TOO_LARGE, Status.TOO_MANY_ATTRIBUTES -> new LimitException(message);
            case Status.FORBIDDEN -> new KeyRefusedException(message, null);
            case Status.NOT_ENOUGH_COPIES -> new UnavailableException(message, reply.copies() > 0, null);
            case Status.NOT_PRIMARY, Status.UNAVAILABLE, Status.OVERLOADED, Status.TOO_LATE, Status.OVER_CAPACITY ->
                    new UnavailableException(message, false, null);
            default -> new SessnodeException(message, null);
        };
    }

    static String describe(Reply reply) {
        String meaning = switch (reply.status()) {
            case Status.NOT_FOUND -> "no such session";
            case Status.DESTROYED -> "the session was logged out";
            case Status.EXPIRED -> "the session has expired";
            case Status.EXISTS -> "a session with this id exists";
            case Status.CHANGED -> "the session has changed";
            case Status.LOCKED -> "another request holds the lock";
            case Status.LOCK_LOST -> "the lock is no longer held";
            case Status.TOO_LARGE, Status.TOO_MANY_ATTRIBUTES -> "a limit is exceeded";
            case Status.FORBIDDEN -> "the key does not allow this";
            case Status.BAD_REQUEST -> "the request is invalid";
            case Status.NOT_ENOUGH_COPIES -> "the cluster has too few copies";
            case Status.NOT_PRIMARY, Status.UNAVAILABLE -> "the slot has no serving primary";
            case Status.OVERLOADED -> "the node is overloaded";
            case Status.TOO_LATE -> "the request arrived too late; if that goes on, synchronize the clocks with NTP";
            case Status.OVER_CAPACITY -> "the cluster is full";
            default -> "status " + reply.status();
        };
        return reply.detail().isEmpty() ? meaning : meaning + " (" + Ids.printable(reply.detail()) + ")";
    }
}
