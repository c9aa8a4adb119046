package io.github.sessnode.redistests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Two servers that share their sessions through a library. */
record Site(Library library, Server a, Server b) {
    List<Server> both() {
        return List.of(a, b);
    }

    /** Checks the visitor's page on both servers. */
    void shows(String want, Visitor visitor) throws InterruptedException {
        for (Server server : both()) {
            if (library.readsFromMemory() && !want.equals(Shop.NOBODY)) {
                eventually(want, () -> visitor.copy().get(server, "/show"));
            } else {
                assertEquals(want, visitor.copy().get(server, "/show"));
            }
        }
    }

    /** Waits until the listeners of both servers have heard an event. */
    void hears(String event) throws InterruptedException {
        for (Server server : both()) {
            eventually(event, () -> server.events.contains(event) ? event : server.events.toString());
        }
    }

    static <T> void eventually(T want, Supplier<T> probe) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(90);
        T got = probe.get();
        while (!want.equals(got) && System.nanoTime() - deadline < 0) {
            Thread.sleep(20);
            got = probe.get();
        }
        assertEquals(want, got);
    }
}
