package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import jakarta.servlet.ServletRequestEvent;
import jakarta.servlet.ServletRequestListener;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.catalina.core.StandardContext;
import org.apache.tomcat.util.descriptor.web.ErrorPage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A commit precedes its response, however that is sent, and a failed one replaces it. */
final class ResponseTest {
    private static final Site SITE = Site.of("responses", ResponseTest::setUp);
    private static final Site ORACLE = Site.oracle("responses-oracle", ResponseTest::setUp);
    private static final String FAILURE = "The session could not be loaded or saved. Please try again.\n";

    private static void setUp(StandardContext context) {
        ErrorPage page = new ErrorPage();
        page.setErrorCode(418);
        page.setLocation("/error" + Site.query((request, response) -> {
            request.getSession().setAttribute("error page", "seen");
            return "teapot";
        }));
        context.addErrorPage(page);
        context.addApplicationEventListener(new ServletRequestListener() {
            @Override
            public void requestDestroyed(ServletRequestEvent event) {
                HttpServletRequest request = (HttpServletRequest) event.getServletRequest();
                if (request.getAttribute("late") != null) {
                    request.getSession().setAttribute("late", request.getAttribute("late"));
                }
            }
        });
    }

    static List<Site> both() {
        return List.of(SITE, ORACLE);
    }

    @AfterAll
    static void stop() {
        SITE.close();
        ORACLE.close();
    }

    @ParameterizedTest
    @EnumSource
    void oneCommitPrecedesTheResponse(Way way) {
        Visitor visitor = SITE.visitor();
        long commits = SITE.manager(A).getCommitCount();
        assertEquals(way.status, visitor.start(A, way.after("saved")).join().statusCode());
        assertEquals("saved", visitor.get(B, "value"));
        assertEquals(way == Way.ERROR_PAGE ? "seen" : "null", visitor.get(B, "error page"));
        assertEquals(commits + 1, SITE.manager(A).getCommitCount());
    }

    @ParameterizedTest
    @EnumSource
    void failedCommitReplacesTheResponse(Way way) {
        Visitor visitor = SITE.visitor();
        HttpResponse<String> response = visitor.start(A, way.after(Way.TOO_LARGE)).join();
        assertEquals("503 " + FAILURE, response.statusCode() + " " + response.body());
        assertNull(visitor.cookie);
    }

    @ParameterizedTest
    @EnumSource(names = {"RETURN", "FLUSH", "FULL_BUFFER", "ASYNC_COMPLETE"})
    void failedCommitReplacesTheResponseOverHttp2AndAjp(Way way) throws IOException {
        HttpResponse<String> response = SITE.visitor().send(
                SITE.visitor().request(A, "/page" + Site.query(way.after(Way.TOO_LARGE))).version(HttpClient.Version.HTTP_2)).join();
        assertEquals("HTTP_2 503 " + FAILURE, response.version() + " " + response.statusCode() + " " + response.body());
        assertEquals("503 " + FAILURE, Ajp.get(A, "/responses/page", Site.query(way.after(Way.TOO_LARGE))));
        assertEquals("200", Ajp.get(A, "/responses/page", Site.query(way.after(1))).substring(0, 3));
    }

    @Test
    void changesAfterTheFirstByteAreCommittedAtTheEnd() {
        Visitor visitor = SITE.visitor();
        Pause pause = new Pause();
        CompletableFuture<Void> headers = new CompletableFuture<>();
        var streaming = visitor.send(visitor.request(A, "/page" + Site.query((request, response) -> {
            request.getSession().setAttribute("cart", new ArrayList<>(List.of("early")));
            response.flushBuffer();
            pause.hold();
            Site.cart(request.getSession()).add("late");
            response.getWriter().close();
            return null;
        })), () -> headers.complete(null));
        headers.join();
        assertEquals("[early]", visitor.get(B, "cart"));
        pause.resume();
        streaming.join();
        assertEquals("[early, late]", visitor.get(B, "cart"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedCommitAfterTheFirstByteBreaksTheResponse(boolean closes) {
        var streaming = SITE.visitor().start(A, (request, response) -> {
            HttpSession session = request.getSession();
            response.flushBuffer();
            session.setAttribute("value", Way.TOO_LARGE);
            if (closes) {
                response.getWriter().close();
            }
            return null;
        });
        assertInstanceOf(IOException.class, assertThrows(CompletionException.class, streaming::join).getCause());
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void forwardDoesNotEndTheResponseEarly(Site site) {
        Visitor visitor = site.visitor();
        long commits = SITE.manager(A).getCommitCount();
        assertEquals("done", visitor.run(A, (request, response) -> {
            HttpSession session = request.getSession();
            Way.FORWARD.action.run(request, response);
            session.setAttribute("after", "forward");
            return null;
        }));
        assertEquals(commits + (site == SITE ? 1 : 0), SITE.manager(A).getCommitCount());
        assertEquals("forward", visitor.get(B, "after"));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void changeByARequestListenerIsSaved(Site site) {
        Visitor visitor = site.visitor();
        visitor.run(A, (request, response) -> {
            request.setAttribute("late", "value");
            return null;
        });
        assertEquals("value", visitor.get(B, "late"));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void asyncThreadCreatesChangesAndRenewsTheSession(Site site) {
        Visitor visitor = site.visitor();
        visitor.run(A, Way.inAnotherThread(request -> request.getSession().setAttribute("cart", new ArrayList<>())));
        visitor.run(B, Way.inAnotherThread(request -> Site.cart(request.getSession()).add("tea")));
        visitor.run(A, Way.inAnotherThread(HttpServletRequest::changeSessionId));
        assertEquals("[tea]", visitor.get(B, "cart"));
        visitor.run(A, Way.inAnotherThread(request -> request.getSession().invalidate()));
        assertEquals("no session", visitor.get(B, "cart"));
    }

    @Test
    void asyncCyclesShareOneLoadAndOneCommit() {
        Visitor visitor = SITE.visitor().set(A, "cart", new ArrayList<>());
        SessnodeManager manager = SITE.manager(B);
        List<Long> want = List.of(manager.getLoadCount() + 1, manager.getCommitCount() + 1);
        visitor.run(B, (request, response) -> {
            Site.cart(request.getSession()).add("first");
            request.startAsync().dispatch("/next" + Site.query(Way.inAnotherThread(next -> Site.cart(next.getSession()).add("next"))));
            return null;
        });
        assertEquals(want, List.of(manager.getLoadCount(), manager.getCommitCount()));
        assertEquals("[first, next]", visitor.get(A, "cart"));
    }
}
