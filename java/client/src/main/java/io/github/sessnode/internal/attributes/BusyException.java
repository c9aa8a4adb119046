package io.github.sessnode.internal.attributes;

import java.io.IOException;

/** Another thread has changed or locked a value during every attempt to serialize it. A later attempt may succeed. */
public final class BusyException extends IOException {
    private static final long serialVersionUID = 1;

    private BusyException(String message) {
        super(message);
    }

    static BusyException changing() {
        return new BusyException("another thread changes the value without pause; use a thread-safe collection, or set a copy");
    }

    static BusyException locked() {
        return new BusyException("a lock in the value is not released; do not flush or store the session while you hold a lock");
    }
}
