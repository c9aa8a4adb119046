package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.Attribute;
import jakarta.servlet.http.HttpSession;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** New ids, routes, FORM login and logout. */
final class LoginTest {
    private static final Site SITE = Site.of("login", Site::formLogin, "skipPaths=.*\\.css", "serialFilter=!*");
    private static final Site PLAIN = Site.of("ids");
    private static final Site ORACLE = Site.oracle("login-oracle", Site::formLogin);

    static List<Site> forms() {
        return List.of(SITE, ORACLE);
    }

    static List<Site> both() {
        return List.of(PLAIN, ORACLE);
    }

    @AfterAll
    static void stop() {
        List.of(SITE, PLAIN, ORACLE).forEach(Site::close);
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("forms")
    void formLoginRestoresTheSavedRequestOnAnotherServer(Site site) {
        Visitor visitor = site.visitor();
        String order = "/private/order" + Site.query((request, response) -> request.getMethod() + " " + request.getParameter("item") + " "
                + request.getRemoteUser() + " " + request.getAuthType() + " " + request.isUserInRole("buyer") + " "
                + request.getSession().getMaxInactiveInterval());
        assertEquals("form", post(visitor, A, order, "item=tea").body());
        assertEquals("form", post(visitor, B, "/private/j_security_check", "j_username=ann&j_password=wrong").body());
        HttpResponse<String> login = post(visitor, B, "/private/j_security_check", "j_username=ann&j_password=open-sesame");
        assertEquals("303 /" + site + order, login.statusCode() + " " + login.headers().firstValue("Location").orElse(""));
        assertEquals("POST tea ann FORM true 1800", visitor.send(visitor.request(A, order)).join().body());
        assertEquals("GET null ann FORM true 1800", visitor.send(visitor.request(B, order)).join().body());

        visitor.run(B, (request, response) -> {
            request.logout();
            return null;
        });
        assertEquals("form", visitor.send(visitor.request(A, order)).join().body());
    }

    @Test
    void loginIsListedByPrincipalAndStoresNoPassword() {
        Visitor visitor = SITE.visitor();
        visitor.run(A, (request, response) -> {
            request.getSession();
            request.login("ann", "open-sesame");
            return null;
        });
        assertTrue(SITE.client().sessionsOf("ann").contains(visitor.storedId()));
        for (Attribute attribute : SITE.client().peek(visitor.storedId()).attributes()) {
            assertFalse(new String(attribute.value(), StandardCharsets.ISO_8859_1).contains("open-sesame"), attribute.name());
        }
        // The URL filter does not apply to a protected path.
        String style = "/private/style.css" + Site.query((request, response) -> request.getRemoteUser());
        assertEquals("ann", visitor.send(visitor.request(B, style)).join().body());
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void changeSessionIdKeepsPendingChangesAndEndsTheOldId(Site site) {
        Visitor visitor = site.visitor().set(A, "cart", "tea");
        Visitor old = visitor.at(site);
        long commits = PLAIN.manager(B).getCommitCount();
        String id = visitor.run(B, (request, response) -> {
            HttpSession session = request.getSession();
            session.setAttribute("before", 1);
            request.changeSessionId();
            request.changeSessionId();
            assertTrue(request.isRequestedSessionIdValid());
            session.setAttribute("after", 2);
            return session.getId();
        });
        assertEquals(id, visitor.cookie);
        assertEquals(commits + (site == PLAIN ? 1 : 0), PLAIN.manager(B).getCommitCount());
        assertEquals(List.of("tea", "1", "2"), List.of(visitor.get(A, "cart"), visitor.get(A, "before"), visitor.get(A, "after")));
        assertEquals(List.of("no session", "no session"), List.of(old.get(A, "cart"), old.get(B, "cart")));
        assertEquals(List.of("created", "added cart", "added before", "new id", "new id", "added after"), Journal.of(visitor));
    }

    @Test
    void failedLoginLeavesTheSessionUnderItsOldId() {
        Visitor visitor = PLAIN.visitor().set(A, "cart", "tea");
        assertEquals(503, visitor.start(A, (request, response) -> {
            request.changeSessionId();
            return Way.FLUSH.after(Way.TOO_LARGE).run(request, response);
        }).join().statusCode());
        assertEquals(List.of("tea", "tea"), List.of(visitor.get(A, "cart"), visitor.get(B, "cart")));
    }

    @Test
    void oldIdDoesNotSeeALoginThatIsInProgress() {
        Visitor visitor = PLAIN.visitor().set(A, "cart", "tea");
        Visitor old = visitor.at(PLAIN);
        Pause pause = new Pause();
        var login = visitor.start(A, (request, response) -> {
            request.changeSessionId();
            request.getSession().setAttribute("user", "ann");
            pause.hold();
            return null;
        });
        pause.awaitReached();
        assertEquals("null", old.get(A, "user"));
        pause.resume();
        assertEquals(200, login.join().statusCode());
        assertEquals("ann", visitor.get(A, "user"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void neitherOfTwoParallelLoginsGetsA500(boolean sameServer) {
        Visitor visitor = PLAIN.visitor().set(A, "cart", "tea");
        Pause pause = new Pause();
        var second = visitor.start(sameServer ? A : B, (request, response) -> {
            pause.hold();
            request.changeSessionId();
            request.getSession().setAttribute("user", "ann");
            return null;
        });
        pause.awaitReached();
        visitor.run(A, (request, response) -> {
            request.changeSessionId();
            request.getSession().setAttribute("user", "ann");
            return null;
        });
        pause.resume();
        assertEquals(sameServer ? 200 : 409, second.join().statusCode());
        assertEquals("ann tea", visitor.read(B, session -> session.getAttribute("user") + " " + session.getAttribute("cart")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logoutIsNotUndoneByAParallelRequest(boolean renews) {
        Visitor visitor = PLAIN.visitor().set(A, "user", "ann");
        Pause pause = new Pause();
        var parallel = visitor.start(B, (request, response) -> {
            pause.hold();
            request.getSession().setAttribute("cart", "tea");
            return renews ? request.changeSessionId() : null;
        });
        pause.awaitReached();
        visitor.change(A, HttpSession::invalidate);
        assertEquals("no session", visitor.get(B, "user"));
        pause.resume();
        assertEquals(409, parallel.join().statusCode());
        assertEquals(List.of("close"), parallel.join().headers().allValues("Connection"));
        assertEquals(List.of("no session", "no session"), List.of(visitor.get(A, "user"), visitor.get(B, "user")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logoutEndsTheSessionAfterAParallelChangeOfId(boolean startsAnother) {
        Visitor visitor = PLAIN.visitor().set(A, "user", "ann");
        Pause pause = new Pause();
        var logout = visitor.start(A, (request, response) -> {
            pause.hold();
            request.getSession().invalidate();
            if (startsAnother) {
                request.getSession().setAttribute("user", "guest");
            }
            return null;
        });
        pause.awaitReached();
        visitor.run(B, (request, response) -> request.changeSessionId());
        Visitor renewed = visitor.at(PLAIN);
        pause.resume();
        assertEquals(200, logout.join().statusCode());
        assertEquals("no session", renewed.get(B, "user"));
        assertEquals(1, logout.join().headers().allValues("Set-Cookie").size());
        assertEquals(startsAnother ? "guest" : "no session", visitor.get(B, "user"));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void newSessionAfterALogoutInOneRequest(Site site) {
        Visitor visitor = site.visitor().set(A, "user", "ann");
        Visitor old = visitor.at(site);
        visitor.run(B, (request, response) -> {
            HttpSession session = request.getSession();
            session.invalidate();
            assertThrows(IllegalStateException.class, () -> session.getAttribute("user"));
            assertThrows(IllegalStateException.class, session::invalidate);
            assertNull(request.getSession(false));
            request.getSession().setAttribute("note", "bye");
            return null;
        });
        assertEquals(List.of("no session", "null", "bye"), List.of(old.get(A, "user"), visitor.get(A, "user"), visitor.get(A, "note")));
    }

    @Test
    void jvmRouteFollowsTheServerAndIsNotStored() {
        Visitor visitor = PLAIN.visitor().set(A, "x", 1);
        String id = visitor.cookie.substring(0, 28);
        assertEquals(id + ".a", visitor.cookie);
        assertTrue(visitor.start(A, (request, response) -> null).join().headers().firstValue("Set-Cookie").isEmpty());
        assertEquals(id + ".b", visitor.read(B, HttpSession::getId));
        assertEquals(id + ".b", visitor.cookie);
        assertEquals(visitor.storedId(), PLAIN.client().peek(visitor.storedId()).id());
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void idInTheUrl(Site site) {
        String url = site.visitor().run(A, (request, response) -> {
            request.getSession().setAttribute("x", 1);
            return response.encodeURL("/" + site + "/page");
        });
        Visitor visitor = site.visitor();
        String path = url.substring(site.name.length() + 1) + Site.query((request, response) -> request.getSession().getAttribute("x"));
        assertEquals("1", visitor.send(visitor.request(B, path)).join().body());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "short.a", "0123456789ABCDEF0123456789ABCDEF", "unknown890123456789012345678.a"})
    void foreignCookieGetsANewSession(String cookie) {
        Visitor visitor = PLAIN.visitor();
        visitor.cookie = cookie;
        assertEquals("1", visitor.set(A, "x", 1).get(B, "x"));
        assertFalse(visitor.cookie.startsWith("unknown"));
    }

    private static HttpResponse<String> post(Visitor visitor, Server server, String path, String form) {
        return visitor.send(visitor.request(server, path).header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString(form))).join();
    }
}
