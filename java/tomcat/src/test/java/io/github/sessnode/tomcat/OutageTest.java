package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.UnavailableException;
import io.github.sessnode.testing.Await;
import io.github.sessnode.testing.TestCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.catalina.core.StandardContext;
import org.apache.tomcat.util.descriptor.web.ErrorPage;
import org.junit.jupiter.api.Test;

/** Requests while no node answers. */
final class OutageTest {
    @Test
    void unreachableClusterIsA503AndNeverANewSession() {
        try (TestCluster nodes = TestCluster.start(1); Site site = new Site("outage")) {
            String[] settings = {"nodes=" + nodes.nodes(), "keyFile=" + nodes.keyFile(), "timeout=1000", "skipPaths=/static/.*"};
            site.deploy(A, OutageTest::addErrorPage, settings);
            Visitor visitor = site.visitor();
            Await.until("a session exists", () -> visitor.start(A, Way.RETURN.after(1)).join().statusCode() == 200);
            String cookie = visitor.cookie;

            AtomicBoolean killed = new AtomicBoolean();
            AtomicInteger logoutStatus = new AtomicInteger();
            Await.until("a logout has met the outage", () -> {
                logoutStatus.set(visitor.start(A, (request, response) -> {
                    nodes.kill(0);
                    killed.set(true);
                    assertThrows(UnavailableException.class, request.getSession()::invalidate);
                    return "logged out";
                }).join().statusCode());
                return killed.get();
            });
            assertEquals(503, logoutStatus.get());
            assertEquals(List.of(), Journal.ends(visitor));

            var load = visitor.start(A, (request, response) -> "ran");
            var create = site.visitor().start(A, Way.FLUSH.after(1));
            var skipped = visitor.send(visitor.request(A, "/static/a.jsp" + Site.query(Way.RETURN.after(1))));
            var listed = CompletableFuture.supplyAsync(site.manager(A)::listSessionIds, Server.JOBS);
            site.deploy(B, context -> { }, settings); // a server starts during the outage
            var started = visitor.start(B, (request, response) -> "ran");
            assertEquals("our error page", load.join().body());
            for (var request : List.of(load, create, skipped, started)) {
                assertEquals(503, request.join().statusCode());
            }
            assertEquals(cookie, visitor.cookie);
            assertTrue(listed.join().contains(cookie));
            assertEquals(List.of(), create.join().headers().allValues("Set-Cookie"));
            assertEquals("no session needed", site.visitor().run(A, (request, response) -> "no session needed"));

            nodes.restart(0);
            for (Server server : List.of(A, B)) {
                Await.until("requests work again", () -> visitor.start(server, Way.RETURN.after(2)).join().statusCode() == 200);
            }
        }
    }

    /** The page asks for a session, as a JSP does. */
    private static void addErrorPage(StandardContext context) {
        ErrorPage page = new ErrorPage();
        page.setErrorCode(503);
        page.setLocation("/error" + Site.query((request, response) ->
                request.getSession().getAttribute("value") == null ? "our error page" : "stale"));
        context.addErrorPage(page);
    }
}
