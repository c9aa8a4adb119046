package io.github.sessnode.tomcat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Holds a request at one point until the test lets it go on. */
final class Pause {
    private final CompletableFuture<Void> reached = new CompletableFuture<Void>().orTimeout(2, TimeUnit.MINUTES);
    private final CompletableFuture<Void> resumed = new CompletableFuture<Void>().orTimeout(2, TimeUnit.MINUTES);
    private volatile Thread held;

    /** Called by the request. */
    void hold() {
        held = Thread.currentThread();
        reached.complete(null);
        resumed.join();
    }

    void awaitReached() {
        reached.join();
    }

    boolean isParked() {
        return held != null && held.getState() == Thread.State.WAITING;
    }

    void resume() {
        resumed.complete(null);
    }
}
