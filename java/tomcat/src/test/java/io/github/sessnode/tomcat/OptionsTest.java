package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.SessionLock;
import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** The URL filter, the lock and the limit on copies. */
final class OptionsTest {
    private static final Site SITE = Site.of("options", "skipPaths=/static/.*", "peekPaths=/poll", "lock=true", "lockWait=120000",
            "maxCopies=10");

    @AfterAll
    static void stop() {
        SITE.close();
    }

    @Test
    void skippedPathLoadsNothingAndKeepsTheCookie() {
        Visitor visitor = SITE.visitor().set(A, "x", 1);
        long loads = SITE.manager(B).getLoadCount();
        assertEquals("true", get(visitor, "/static/a.css", (request, response) -> request.getSession(false) == null));
        assertEquals(loads, SITE.manager(B).getLoadCount());
        assertEquals("1", get(visitor, "/static/a.jsp", (request, response) -> request.getSession().getAttribute("x")));
        assertEquals("1", visitor.get(A, "x"));
    }

    @Test
    void peekedPathIsNoAccess() {
        Visitor visitor = SITE.visitor().set(A, "x", 1).change(A, session -> session.setMaxInactiveInterval(600));
        assertEquals("1", get(visitor, "/poll", (request, response) -> request.getSession().getAttribute("x")));
        visitor.change(A, session -> session.setMaxInactiveInterval(1));
        Await.until("the session expires while it is polled",
                () -> get(visitor, "/poll", (request, response) -> request.getSession(false) == null).equals("true"));
    }

    @Test
    void lockMakesIncrementsOnTwoServersAtomic() {
        Visitor visitor = SITE.visitor().set(A, "n", 0);
        Consumer<HttpServletRequest> increment =
                request -> request.getSession().setAttribute("n", (Integer) request.getSession().getAttribute("n") + 1);
        IntStream.range(0, 30).mapToObj(i -> visitor.start(i % 2 == 0 ? A : B, i % 3 == 0 ? Way.inAnotherThread(increment)
                : (request, response) -> {
                    increment.accept(request);
                    return null;
                })).toList().forEach(request -> assertEquals(200, request.join().statusCode()));
        assertEquals("30", visitor.get(A, "n"));
    }

    @Test
    void lockIsReleasedAfterALoginAnExceptionAndAFailedCommit() {
        Visitor visitor = SITE.visitor().set(A, "value", 1);
        visitor.run(A, (request, response) -> {
            request.changeSessionId();
            response.flushBuffer();
            request.getSession().setAttribute("user", "ann");
            return null;
        });
        assertEquals(500, visitor.start(B, Way.EXCEPTION.after(2)).join().statusCode());
        assertEquals(503, visitor.start(A, Way.RETURN.after(Way.TOO_LARGE)).join().statusCode());
        assertEquals("2 ann", visitor.read(B, session -> session.getAttribute("value") + " " + session.getAttribute("user")));
        assertEquals("no session", visitor.change(A, HttpSession::invalidate).get(B, "value"));
    }

    @Test
    void waitingTooLongForTheLockIsA503() {
        try (Site site = new Site("impatient")) {
            site.deploy(A, context -> { }, "lock=true", "lockWait=0");
            Visitor visitor = site.visitor().set(A, "x", 1);
            SessionLock held = site.client().lock(visitor.storedId(), Duration.ofMinutes(1));
            assertEquals(503, visitor.start(A, (request, response) -> "ran").join().statusCode());
            held.close();
            Await.until("the lock is free", () -> visitor.start(A, (request, response) -> "ran").join().statusCode() == 200);
        }
    }

    @Test
    void copiesAreBoundedAndEvictionEndsNothing() {
        Visitor busy = SITE.visitor().set(A, "cart", new ArrayList<>());
        Pause pause = new Pause();
        var slow = busy.start(A, (request, response) -> {
            pause.hold();
            return Site.cart(request.getSession()).add("tea");
        });
        pause.awaitReached();
        List<Visitor> visitors = IntStream.range(0, 30).mapToObj(i -> SITE.visitor().set(A, "n", i)).toList();
        assertTrue(SITE.manager(A).getActiveSessions() <= 10, SITE.manager(A).getActiveSessions() + " copies");
        assertTrue(SITE.manager(A).listSessionIds().contains(busy.cookie), "a copy in use was evicted");
        pause.resume();
        assertEquals(200, slow.join().statusCode());
        assertEquals(List.of("[tea]", "0"), List.of(busy.get(B, "cart"), visitors.get(0).get(A, "n")));
        assertEquals(List.of("created", "added n"), Journal.of(visitors.get(0)));
    }

    private static String get(Visitor visitor, String path, Site.Action action) {
        return visitor.send(visitor.request(B, path + Site.query(action))).join().body();
    }
}
