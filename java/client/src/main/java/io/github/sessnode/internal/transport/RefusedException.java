package io.github.sessnode.internal.transport;

import java.io.IOException;

/** A connection failed because of a key or certificate, so dialing again will not help. */
public final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String message, Throwable cause) {
        super(message, cause);
    }
}
