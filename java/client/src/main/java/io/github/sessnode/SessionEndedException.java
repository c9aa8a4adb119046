package io.github.sessnode;

/** The session does not exist, or no longer. The request had no effect. This is an ordinary outcome, so it has no stack trace. */
public final class SessionEndedException extends SessnodeException {
    private static final long serialVersionUID = 1;

    /** Why there is no session. */
    public enum Reason {
        /** The id is unknown, or the session ended so long ago that it is forgotten. */
        NOT_FOUND,
        /** The session was destroyed, or got a new id. This id cannot be created again. */
        LOGGED_OUT,
        /** The idle timeout or the deadline has passed. */
        EXPIRED
    }

    private final Reason reason;

    /** Creates an exception. */
    public SessionEndedException(String message, Reason reason) {
        super(message);
        this.reason = reason;
    }

    /** Returns why there is no session. */
    public Reason reason() {
        return reason;
    }
}
