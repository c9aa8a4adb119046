package io.github.sessnode;

/** The key or certificate does not belong to the cluster, or does not allow the request. The request had no effect. */
public final class KeyRefusedException extends SessnodeException {
    private static final long serialVersionUID = 1;

    /** Creates an exception. The cause may be null. */
    public KeyRefusedException(String message, Throwable cause) {
        super(message, cause);
    }
}
