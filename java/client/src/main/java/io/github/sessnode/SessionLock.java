package io.github.sessnode;

/**
 * The lock of a session. The client renews it in the background until it is closed or lost. It excludes other holders, but not commits
 * that do not name a lock. Any thread may use and close it.
 */
public final class SessionLock implements AutoCloseable {
    private SessionLock() {
    }

    /** Returns the session as of the grant, so that no load is needed. */
    public SessionVersion session() {
        throw new UnsupportedOperationException();
    }

    /** Reports whether the lock is known to be lost, because the primary failed or was unreachable for the whole lease. */
    public boolean isLost() {
        throw new UnsupportedOperationException();
    }

    /** Passes the lock to the next waiter. It neither waits nor fails: a lock that cannot be released ends with its lease. */
    @Override
    public void close() {
        throw new UnsupportedOperationException();
    }

    Stamp token() {
        throw new UnsupportedOperationException();
    }
}
