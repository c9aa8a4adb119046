package io.github.sessnode.tomcat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Holds a request at one point until the test lets it go on. */
final class Pause {
    private final CompletableFuture<Void> reached = new CompletableFuture<Void>().orTimeout(2, TimeUnit.MINUTES);
    private final CompletableFuture<Void> resumed = new CompletableFuture<Void>().orTimeout(2, TimeUnit.MINUTES);

    /** Called by the request. */
    void hold() {
        reached.complete(null);
        resumed.join();
    }

    void awaitReached() {
        reached.join();
    }

    void resume() {
        resumed.complete(null);
    }
}
