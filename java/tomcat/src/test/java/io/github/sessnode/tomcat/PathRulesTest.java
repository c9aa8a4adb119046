package io.github.sessnode.tomcat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.Commit;
import io.github.sessnode.testing.Await;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpSession;
import java.io.CharArrayWriter;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.AbstractAccessLogValve;
import org.apache.catalina.valves.CrawlerSessionManagerValve;
import org.apache.catalina.valves.rewrite.RewriteValve;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** skipPaths and peekPaths hold although valves, an access log and the connector ask for the session. */
final class PathRulesTest {
    private static final Server SERVER = new Server("valves", null);
    private static final Site SITE = new Site("valves");
    private static final List<String> LOG = new CopyOnWriteArrayList<>();
    private static final String READ = Site.query((request, response) ->
            request.getSession(false) == null ? "no session" : request.getSession().getAttribute("x"));

    @BeforeAll
    static void start() throws Exception {
        AbstractAccessLogValve curious = new AbstractAccessLogValve() {
            @Override
            public void invoke(Request request, Response response) throws IOException, ServletException {
                request.getSession(request.getRequestURI().endsWith(".jsp"));
                super.invoke(request, response);
                request.getSession(false);
            }

            @Override
            protected void log(CharArrayWriter line) {
                LOG.add(line.toString());
            }
        };
        curious.setPattern("%U %S %{x}s");
        SERVER.tomcat.getEngine().getPipeline().addValve(curious);
        SERVER.tomcat.getHost().getPipeline().addValve(new CrawlerSessionManagerValve());
        SITE.deploy(SERVER, context -> { }, "skipPaths=/static/.*", "peekPaths=/poll");
        RewriteValve rewrite = new RewriteValve();
        SITE.context(SERVER).getPipeline().addValve(rewrite);
        rewrite.setConfiguration("RewriteRule ^/static/moved$ /moved");
    }

    @AfterAll
    static void stop() throws LifecycleException {
        SITE.close();
        assertTrue(Arrays.stream(SERVER.tomcat.getEngine().getPipeline().getValves()).noneMatch(PathRules.class::isInstance));
        SERVER.close();
    }

    @Test
    void pageCostsOneLoadAndSkippedPathNone() {
        Visitor visitor = SITE.visitor().set(SERVER, "x", 1);
        long loads = SITE.manager(SERVER).getLoadCount();
        assertEquals("1 no session", get(visitor, "/counted") + " " + get(visitor, "/static/counted"));
        Await.until("both are logged", () -> LOG.stream().filter(line -> line.contains("/counted")).count() == 2);
        assertEquals(loads + 1, SITE.manager(SERVER).getLoadCount());
    }

    @Test
    void valveThatDemandsASessionOnASkippedPathGetsTheVisitors() {
        assertEquals("1", get(SITE.visitor().set(SERVER, "x", 1), "/static/a.jsp"));
    }

    @Test
    void pollWithTwoCookiesIsNoAccess() {
        Visitor visitor = SITE.visitor().set(SERVER, "x", 1).change(SERVER, session -> session.setMaxInactiveInterval(1));
        visitor.cookie += "; JSESSIONID=other";
        Await.until("the session expires while it is polled", () -> get(visitor, "/poll").equals("no session"));
    }

    @Test
    void pollThatWritesIsNoAccess() {
        Visitor visitor = SITE.visitor().set(SERVER, "x", 1).change(SERVER, session -> session.setMaxInactiveInterval(1));
        String write = Site.query((request, response) -> {
            if (request.getSession(false) == null) {
                return "no session";
            }
            request.getSession().setAttribute("lastSeen", System.nanoTime());
            return "written";
        });
        Await.until("the session expires while it is polled",
                () -> visitor.send(visitor.request(SERVER, "/poll" + write)).join().body().equals("no session"));
    }

    @Test
    void skippedPathThatTheContextRewritesCostsNoLoad() {
        Visitor visitor = SITE.visitor().set(SERVER, "x", 1);
        long loads = SITE.manager(SERVER).getLoadCount();
        assertEquals("no session", get(visitor, "/static/moved"));
        Await.until("it is logged", () -> LOG.stream().anyMatch(line -> line.contains("/moved")));
        assertEquals(loads, SITE.manager(SERVER).getLoadCount());
    }

    @Test
    void pathThatTheHostRewritesDecidesAboutTheAccess() throws Exception {
        RewriteValve rewrite = new RewriteValve();
        try (Server server = new Server("rewrites", null); Site site = new Site("rewrites")) {
            server.tomcat.getEngine().getPipeline().addValve(new CrawlerSessionManagerValve());
            server.tomcat.getHost().getPipeline().addValve(rewrite);
            rewrite.setConfiguration("RewriteRule ^/rewrites/old/(.*)$ /rewrites/$1");
            site.deploy(server, context -> { }, "peekPaths=/poll", "application=valves");
            Visitor visitor = site.visitor().set(server, "x", 1);
            assertIsAccess(visitor, () -> get(visitor, "/old/page"));
            visitor.change(server, session -> session.setMaxInactiveInterval(1));
            Await.until("the session expires while it is polled", () -> get(visitor, "/old/poll").equals("no session"));
        }
    }

    @Test
    void executorOfASkippedRequestIsNoAccess() {
        Visitor visitor = SITE.visitor().set(SERVER, "x", 1).change(SERVER, session -> session.setMaxInactiveInterval(1));
        String ask = Site.query((request, response) -> CompletableFuture.supplyAsync(() -> {
            HttpSession session = request.getSession(false);
            if (session != null) {
                session.setAttribute("lastSeen", System.nanoTime());
            }
            return session == null;
        }, Server.JOBS).join());
        Await.until("the session expires while it is polled",
                () -> visitor.send(visitor.request(SERVER, "/static/a" + ask)).join().body().equals("true"));
    }

    @Test
    void asynchronousRequestIsLoggedAlthoughItsSessionHasEnded() {
        Visitor visitor = SITE.visitor().set(SERVER, "x", 1);
        String end = Site.query((request, response) -> {
            AsyncContext async = request.startAsync();
            SITE.client().commit(Commit.destroy(visitor.storedId()));
            async.setTimeout(1);
            return null;
        });
        visitor.send(visitor.request(SERVER, "/ended" + end)).join();
        Await.until("it is logged", () -> LOG.stream().anyMatch(line -> line.contains("/ended")));
    }

    @Test
    void pageAndAccessorAreAccesses() {
        Visitor visitor = SITE.visitor().set(SERVER, "x", 1);
        assertIsAccess(visitor, () -> get(visitor, "/page"));
        assertIsAccess(visitor, () -> {
            Session session = SITE.manager(SERVER).findSession(visitor.cookie);
            session.access();
            session.endAccess();
        });
    }

    private static void assertIsAccess(Visitor visitor, Runnable use) {
        Instant before = SITE.client().peek(visitor.storedId()).lastAccessed();
        Await.until("the access counts", () -> {
            use.run();
            return SITE.client().peek(visitor.storedId()).lastAccessed().isAfter(before);
        });
    }

    private static String get(Visitor visitor, String path) {
        return visitor.send(visitor.request(SERVER, path + READ)).join().body();
    }
}
