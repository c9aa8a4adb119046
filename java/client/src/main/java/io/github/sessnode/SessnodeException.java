package io.github.sessnode;

/** A request failed. Subclasses name the causes that callers handle; this class itself means that a retry will not help. */
public class SessnodeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Creates an exception. The cause may be null. */
    public SessnodeException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Creates an exception without a stack trace, for an ordinary outcome. */
    SessnodeException(String message) {
        super(message, null, true, false);
    }
}
