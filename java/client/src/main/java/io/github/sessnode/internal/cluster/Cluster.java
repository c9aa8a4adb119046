package io.github.sessnode.internal.cluster;

import io.github.sessnode.internal.codec.Reply;
import io.github.sessnode.internal.codec.Request;
import java.util.concurrent.CompletableFuture;

/** Sends requests to their slots' primaries, and retries them until there is a final reply or the timeout has passed. */
public final class Cluster implements AutoCloseable {
    private Cluster() {
    }

    public String application() {
        throw new UnsupportedOperationException();
    }

    /** Returns the layout. Until a node has been reached, it waits and fails like a request. */
    public Layout layout() {
        throw new UnsupportedOperationException();
    }

    /** Returns a reply with status OK, or throws the {@link io.github.sessnode.SessnodeException} for what happened instead. */
    public Reply call(Request request) {
        throw new UnsupportedOperationException();
    }

    /**
     * Like {@link #call}, without waiting. The future always completes within the timeout, usually on the I/O thread: dependent actions
     * must neither block nor run an application's code.
     */
    public CompletableFuture<Reply> callAsync(Request request) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
        throw new UnsupportedOperationException();
    }
}
