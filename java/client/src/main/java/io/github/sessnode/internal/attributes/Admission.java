package io.github.sessnode.internal.attributes;

import java.util.concurrent.CompletableFuture;

/**
 * Holds back the new requests of one session. If requests overlap without a gap, some request is always using a shared object, and no
 * commit could store it. A request waits before the application's code runs, so it holds no lock that the running ones need.
 */
final class Admission {
    private static final int WAIT_MAX_MILLIS = 1_000;

    // The monitor guards changes of these fields.
    private int closers;
    private volatile CompletableFuture<Void> reopened; // It is null while requests are admitted.

    /** Makes new requests wait. Each call needs a call of {@link #reopen}. */
    synchronized void close() {
        if (closers++ == 0) {
            reopened = new CompletableFuture<>();
        }
    }

    synchronized void reopen() {
        if (--closers == 0) {
            reopened.complete(null);
            reopened = null;
        }
    }

    /** Returns when requests are admitted, or after a second, because a running request may be waiting for this one. */
    void await() {
        CompletableFuture<Void> pending = reopened;
        if (pending != null) {
            Probe.await(pending, WAIT_MAX_MILLIS);
        }
    }
}
