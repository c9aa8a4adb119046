package io.github.sessnode.internal.attributes;

import java.io.IOException;

/** Another thread has changed a value during every attempt to serialize it. A later attempt may succeed. */
public final class BusyException extends IOException {
    private static final long serialVersionUID = 1;

    BusyException() {
        super("another thread changes the value without pause; use a thread-safe collection, or set a copy");
    }
}
