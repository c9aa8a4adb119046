package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.net.http.HttpRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** With -Pall this also runs on Tomcat 9.0.29, the last one that keeps a FORM login in a note of the session. */
final class TomcatVersionTest {
    private static final boolean IS_OLD = System.getProperty("tomcat.test.version").equals("9.0.29");
    private static final Warnings WARNINGS = new Warnings("version");
    private static final Site SITE = Site.of("version", Site::formLogin);
    private static final String PAGE = "/private/page" + Site.query((request, response) -> request.getRemoteUser());

    @AfterAll
    static void stop() {
        SITE.close();
        WARNINGS.close();
    }

    @Test
    void onlyAnOldTomcatWarns() {
        assertEquals(IS_OLD ? 2 : 0, WARNINGS.count("use sticky routing, or Tomcat 9.0.30"), WARNINGS::toString);
    }

    @Test
    void sessionMovesAndGetsANewId() {
        Visitor visitor = SITE.visitor().set(A, "cart", "tea");
        Visitor before = visitor.at(SITE);
        visitor.run(B, (request, response) -> request.changeSessionId());
        assertEquals("tea, no session", visitor.get(A, "cart") + ", " + before.get(A, "cart"));
    }

    @Test
    void formLoginOnOneServerHoldsOnAll() {
        Visitor visitor = SITE.visitor();
        open(visitor, B);
        String anonymous = visitor.storedId();
        submitForm(visitor);
        assertEquals("ann ann", open(visitor, A) + " " + open(visitor, B));
        assertNotEquals(anonymous, visitor.storedId());
    }

    @Test
    void onlyAnOldTomcatShowsTheFormAgainOnAnotherServer() {
        Visitor visitor = SITE.visitor();
        open(visitor, A);
        submitForm(visitor);
        assertEquals(IS_OLD ? "form" : "ann", open(visitor, B));
    }

    private static String open(Visitor visitor, Server server) {
        return visitor.send(visitor.request(server, PAGE)).join().body();
    }

    private static void submitForm(Visitor visitor) {
        HttpRequest.Builder post = visitor.request(A, "/private/j_security_check")
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString("j_username=ann&j_password=open-sesame"));
        assertEquals(303, visitor.send(post).join().statusCode());
    }
}
