package io.github.sessnode;

/**
 * The cluster did not serve the request in time, or is overloaded or full; or the client was closed, or the thread interrupted. It says
 * nothing about the session: answer with 503, and never treat it as a missing session.
 */
public final class UnavailableException extends SessnodeException {
    private static final long serialVersionUID = 1;

    private final boolean outcomeUnknown;

    /** Creates an exception. The cause may be null. */
    public UnavailableException(String message, boolean outcomeUnknown, Throwable cause) {
        super(message, cause);
        this.outcomeUnknown = outcomeUnknown;
    }

    /** Reports whether a commit may have taken effect, or still may until the client's timeout has passed. A load tells which. */
    public boolean outcomeUnknown() {
        return outcomeUnknown;
    }
}
