package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.sessnode.Commit;
import io.github.sessnode.internal.attributes.Serializer;
import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** A site that relied on v0.3 gets one warning, and other sites get none. {@link SecretsTest} has the warnings about logins. */
final class UpgradeWarningsTest {
    private static final Site SITE = Site.of("upgraded");
    private static final Warnings WARNINGS = new Warnings("upgraded");

    @AfterAll
    static void stop() {
        SITE.close();
        WARNINGS.close();
    }

    @Test
    void nameThatWasSharedAndIsNowLocal() throws IOException {
        String name = "sessnode.local.cart";
        assertEquals("jam", SITE.visitor().set(A, name, "tea").set(A, name, "jam").get(A, name));
        assertEquals(0, WARNINGS.count("rename the attribute"));

        Visitor visitor = SITE.visitor().set(A, "x", 1);
        byte[] stored = new Serializer(getClass().getClassLoader(), null, null).serialize("tea");
        SITE.client().commit(Commit.update(visitor.storedId()).set(name, stored));
        assertEquals("tea", visitor.get(A, name));
        visitor.set(A, name, "jam");
        assertEquals(1, WARNINGS.count("rename the attribute"), WARNINGS::toString);
    }

    @Test
    void readOfAKeptSessionThatHasEnded() {
        Visitor visitor = SITE.visitor();
        HttpSession kept = keep(visitor);
        kept.getAttribute("cart");
        assertEquals(0, WARNINGS.count("now throws IllegalStateException"));
        visitor.change(B, HttpSession::invalidate);
        assertThrows(IllegalStateException.class, () -> kept.getAttribute("cart"));
        assertEquals(1, WARNINGS.count("now throws IllegalStateException"), WARNINGS::toString);
    }

    @Test
    void timeoutOfASessionThatOnlyAJobWrites() {
        HttpSession kept = keep(SITE.visitor());
        kept.setAttribute("seen", 0);
        assertEquals(0, WARNINGS.count("only requests reset the idle timeout"));
        kept.setMaxInactiveInterval(2);
        assertThrows(IllegalStateException.class, () -> Await.until("the session expires", () -> {
            kept.setAttribute("seen", System.nanoTime());
            return false;
        }));
        Await.until("one warning is logged", () -> WARNINGS.count("only requests reset the idle timeout") == 1);
    }

    private static HttpSession keep(Visitor visitor) {
        AtomicReference<HttpSession> kept = new AtomicReference<>();
        visitor.change(A, kept::set);
        return kept.get();
    }
}
