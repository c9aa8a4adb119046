package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import com.example.Cart;
import io.github.sessnode.Commit;
import io.github.sessnode.SessnodeClient;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionBindingEvent;
import jakarta.servlet.http.HttpSessionBindingListener;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What other users and other threads do has no effect on Ann's requests. */
final class OtherSessionsTest {
    private static final Site SITE = Site.of("others");

    private final Visitor ann = SITE.visitor().set(A, "cart", new Cart());
    private final Visitor bob = SITE.visitor().set(A, "cart", new Cart());
    private final Pause held = new Pause();

    /** A local value whose release pauses. */
    private record Resource(Pause release) implements HttpSessionBindingListener {
        @Override
        public void valueUnbound(HttpSessionBindingEvent event) {
            release.hold();
        }
    }

    @AfterAll
    static void stop() {
        SITE.close();
    }

    @AfterEach
    void resume() {
        held.resume();
    }

    @Test
    void anotherUsersJobLosesNoWrite() {
        String addJam = "/add" + Site.query((request, response) -> {
            Cart cart = cartOf(request.getSession());
            startBobsCheckout();
            cart.add("jam");
            return cart;
        });
        assertEquals("[jam]", ann.send(ann.request(A, addJam)).join().body());
        ann.change(B, session -> cartOf(session).add("milk"));
        assertEquals("[jam, milk] [jam, milk]", ann.get(A, "cart") + " " + ann.get(B, "cart"));
    }

    @Test
    void requestDoesNotWaitForAnotherUsersJob() {
        OpenRequest adding = new OpenRequest(ann.change(A, session -> cartOf(session).add("tea")), A);
        Cart cart = (Cart) adding.run((request, response) -> cartOf(request.getSession()));
        startBobsCheckout();
        adding.run((request, response) -> {
            cart.add("jam");
            request.getSession().setAttribute("cart", cart);
            return null;
        });
        assertTimeout(Duration.ofSeconds(4), adding::finish);
        assertEquals("[tea, jam]", ann.get(B, "cart"));
    }

    @Test
    @Tag("slow")
    void unrelatedThreadsCauseNoThreadDumps(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("operations.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.ExecuteVMOperation").withoutThreshold();
            recording.start();
            for (int i = 0; i < 50; i++) {
                Server.JOBS.execute(held::hold);
            }
            for (int i = 0; i < 20; i++) {
                ann.change(A, session -> cartOf(session).add("tea"));
            }
            Thread.getAllStackTraces(); // This one dump shows that the recording sees them.
            recording.dump(file);
        }
        assertEquals(1, RecordingFile.readAllEvents(file).stream().filter(event -> event.getString("operation").equals("ThreadDump"))
                .count());
    }

    @Test
    void requestDoesNotWaitForTheListenerOfACopyThatItEvicts() {
        try (Site site = new Site("evicting")) {
            site.deploy(A, context -> { }, "maxCopies=1");
            site.visitor().set(A, "resource", new Resource(held));
            CompletableFuture<Void> evicting = CompletableFuture.runAsync(held::awaitReached, Server.JOBS);
            while (!evicting.isDone()) {
                assertTimeout(Duration.ofMinutes(1), () -> site.visitor().set(A, "x", 1));
            }
            held.resume();
            evicting.join();
        }
    }

    @Test
    void listenerThatWaitsDoesNotHoldUpTheEndOfAnotherSession() {
        Pause annsRelease = new Pause();
        annsRelease.resume();
        bob.set(A, "resource", new Resource(held));
        ann.set(A, "resource", new Resource(annsRelease));
        for (Visitor visitor : List.of(bob, ann)) {
            // A new id causes no event, so only the watch of each copy tells this server.
            SITE.client().commit(Commit.update(visitor.storedId()).renew(SessnodeClient.newIdFor(visitor.storedId())));
            held.awaitReached();
        }
        assertTimeout(Duration.ofMinutes(1), annsRelease::awaitReached);
    }

    /** Returns when Bob's job, which was given only his own cart, is between its two writes. */
    private void startBobsCheckout() {
        bob.start(A, (request, response) -> {
            Cart cart = cartOf(request.getSession());
            Server.JOBS.execute(() -> cart.whileBusy(held::hold));
            return null;
        });
        held.awaitReached();
    }

    private static Cart cartOf(HttpSession session) {
        return (Cart) session.getAttribute("cart");
    }
}
