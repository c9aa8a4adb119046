package io.github.sessnode;

/** A commit would have given a user a session that the user may not have. This is an ordinary outcome, so it has no stack trace. */
public final class LoginRefusedException extends SessnodeException {
    private static final long serialVersionUID = 1;

    /** Why the login was refused. */
    public enum Reason {
        /** The user has as many sessions as {@link UserLimit#refusing} allows. */
        LIMIT,
        /** A logout has blocked the user's logins for a while. */
        BLOCKED
    }

    private final Reason reason;

    /** Creates an exception. Its message may be shown to the visitor. */
    public LoginRefusedException(Reason reason) {
        super(reason == Reason.LIMIT ? "The login was refused, because this user has reached the limit of sessions."
                : "The login was refused, because this user was logged out and may not log in again yet.");
        this.reason = reason;
    }

    /** Returns why the login was refused. */
    public Reason reason() {
        return reason;
    }
}
