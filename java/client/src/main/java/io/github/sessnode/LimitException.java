package io.github.sessnode;

/** The request or the session exceeds a limit on size or on the number of attributes, which the message names. It had no effect. */
public final class LimitException extends SessnodeException {
    private static final long serialVersionUID = 1;

    /** Creates an exception. */
    public LimitException(String message) {
        super(message, null);
    }
}
