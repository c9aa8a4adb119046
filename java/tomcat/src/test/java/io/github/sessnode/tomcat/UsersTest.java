package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.Device;
import io.github.sessnode.LoginRefusedException;
import io.github.sessnode.UserLimit;
import jakarta.servlet.http.HttpServletRequest;
import java.lang.ref.Reference;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.function.Function;
import org.apache.catalina.Session;
import org.apache.catalina.authenticator.SingleSignOn;
import org.junit.jupiter.api.Test;

/** Limits, and logouts of a user that race with Tomcat's own authentication. */
final class UsersTest {
    private static final Site.Action LOG_IN = (request, response) -> {
        request.getSession();
        request.login("ann", "open-sesame");
        SessnodeUsers.of(request.getServletContext()).setLabel(request, "Firefox");
        return null;
    };
    private static final Site.Action WHO = (request, response) -> String.valueOf(request.getRemoteUser());

    @Test
    void refusedLoginLeavesTheVisitorAnonymousWithTheCart() {
        try (Site site = Site.of("refusing", Site::formLogin, "userLimit=1", "userLimitRefuse=true")) {
            Visitor first = site.visitor();
            first.run(A, LOG_IN);
            Visitor second = site.visitor().set(B, "cart", "tea");
            HttpResponse<String> refused = second.start(B, LOG_IN).join();
            assertEquals(403, refused.statusCode());
            assertTrue(refused.body().contains("limit of sessions"), refused.body());

            HttpResponse<String> ownPage = second.start(B, (request, response) -> {
                SessnodeUsers users = SessnodeUsers.of(request.getServletContext());
                var cause = assertThrows(LoginRefusedException.class, () -> users.logIn(request, "ann", "Safari"));
                response.setStatus(403);
                response.flushBuffer();
                return cause.reason();
            }).join();
            assertEquals("403 LIMIT", ownPage.statusCode() + " " + ownPage.body());
            assertEquals(List.of("ann", "null", "tea"), List.of(first.run(B, WHO), second.run(B, WHO), second.get(A, "cart")));
            assertEquals(List.of("Firefox"), site.client().user("ann").devices().stream().map(Device::label).toList());

            assertEquals("1", second.run(B, (request, response) -> {
                SessnodeUsers users = SessnodeUsers.of(request.getServletContext());
                users.logIn(request, "ann", "Safari", UserLimit.of(2));
                request.changeSessionId();
                return users.user("ann", request).logOutOthers();
            }));
            assertEquals(List.of(second.storedId()), site.client().sessionsOf("ann"));
        }
    }

    @Test
    void pageThatLogsItsOwnUserOutIsShownAndCanLogInAgain() {
        try (Site site = Site.of("everywhere")) {
            Visitor visitor = site.visitor();
            visitor.run(A, LOG_IN);
            assertEquals("1", visitor.run(B, (request, response) -> {
                request.getSession().setAttribute("view", 1); // Jakarta Faces changes the session with every form.
                return SessnodeUsers.of(request.getServletContext()).user("ann", request).logOut();
            }));
            assertEquals("null", visitor.run(B, WHO));

            visitor.run(A, LOG_IN);
            visitor.run(B, (request, response) -> {
                SessnodeUsers users = SessnodeUsers.of(request.getServletContext());
                users.user("ann").logOut();
                users.logIn(request, "ann", "Safari");
                return null;
            });
            assertEquals(List.of(visitor.storedId()), site.client().sessionsOf("ann"));
        }
    }

    @Test
    void cachedPrincipalIsNotStoredAgainAfterALogout() {
        try (Site site = Site.of("cached")) {
            Visitor visitor = site.visitor();
            visitor.run(A, LOG_IN);
            assertEquals(409, visitor.start(A, (request, response) -> {
                site.client().user("ann").logOut();
                request.getSession().invalidate();
                return request.authenticate(response);
            }).join().statusCode());

            visitor.run(A, LOG_IN);
            assertEquals(409, visitor.start(A, (request, response) -> {
                visitor.run(A, (parallel, itsResponse) -> {
                    parallel.logout(); // The session stays, and has no user when the logout looks for it.
                    return null;
                });
                site.client().user("ann").logOut();
                return request.authenticate(response);
            }).join().statusCode());
            assertEquals(List.of(), site.client().sessionsOf("ann"));
        }
    }

    @Test
    void singleSignOnIsOneDeviceAndEndsWithTheLogout() throws Exception {
        try (Server server = new Server("f", null); Site site = new Site("signed-on")) {
            server.tomcat.getHost().getPipeline().addValve(new SingleSignOn() {
                @Override
                public void sessionDestroyed(String id, Session session) {
                    // This stretches the moment before Tomcat hears of a logout.
                }
            });
            site.deploy(server, Site::formLogin, "userLimit=1");
            String cookie = site.visitor().start(server, LOG_IN).join().headers().allValues("Set-Cookie").stream()
                    .filter(header -> header.startsWith("JSESSIONIDSSO")).findAny().get().split(";")[0];
            Session[] kept = site.manager(server).findSessions();
            Function<Site.Action, HttpResponse<String>> signedOn = action ->
                    site.visitor().send(site.visitor().request(server, "/page" + Site.query(action)).header("Cookie", cookie)).join();
            assertEquals("true", signedOn.apply(HttpServletRequest::authenticate).body());
            assertEquals(List.of(2, 1), List.of(site.client().sessionsOf("ann").size(), site.client().user("ann").devices().size()));

            assertEquals(409, signedOn.apply((request, response) -> {
                site.client().user("ann").logOut();
                return request.authenticate(response);
            }).statusCode());
            assertEquals("null", signedOn.apply(WHO).body());
            assertEquals(List.of(), site.client().sessionsOf("ann"));
            Reference.reachabilityFence(kept); // The manager remembers a sign-on for as long as one of its sessions.
        }
    }
}
