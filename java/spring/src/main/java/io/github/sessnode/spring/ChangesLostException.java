package io.github.sessnode.spring;

import io.github.sessnode.SessionEndedException;

/** A request's own session has ended or got a new id before the request's changes were stored. The filter answers it with 409. */
final class ChangesLostException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    private ChangesLostException(SessionEndedException cause) {
        super("The session ended or got a new id during this request.", cause);
    }

    /** Throws at every save after the loss, so that an exception handler of the application cannot answer in place of the filter. */
    static void throwIfLost(SessnodeSession session) {
        SessionEndedException cause = session.lost();
        if (cause != null) {
            throw new ChangesLostException(cause);
        }
    }
}
