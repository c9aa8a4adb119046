package io.github.sessnode.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.sessnode.ConsumerGroup;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.Subscription;
import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpSession;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.web.context.annotation.SessionScope;
import org.springframework.web.context.request.ServletRequestAttributes;

/** A site that relied on v0.3 gets one warning. {@link MonitoringTest} has the one about health. */
class UpgradeWarningsTest {
    private static Console console;
    private static Server server;

    @BeforeAll
    static void start() {
        console = new Console();
        server = Server.connected(new SpringApplicationBuilder(Shop.class, Beans.class), Console.WARNINGS, "sessnode.application=upgraded",
                "sessnode.deserialization-filter=java.lang.*;!*");
    }

    @AfterAll
    static void stop() {
        console.close();
        server.close();
    }

    @Test
    void sessionBeansUseTheDefaultGroup() {
        assertWarnedOnce("Set sessnode.event-group");
    }

    @Test
    void filterRefusesTheCallbackOfABean() {
        String name = ServletRequestAttributes.DESTRUCTION_CALLBACK_NAME_PREFIX + "basket";
        assertNull(stored(name, Duration.ZERO).getAttribute(name));
        assertWarnedOnce("allow its classes in sessnode.deserialization-filter");
    }

    @Test
    void keptSessionHasEnded() {
        Browser browser = new Browser();
        browser.page(server, "/keep");
        Await.until("the request has ended", () -> Shop.KEPT.containsKey(browser.id()));
        HttpSession kept = Shop.KEPT.remove(browser.id());
        kept.getAttribute("cart");
        assertEquals(0, console.count("now throws IllegalStateException"));
        server.repository().deleteById(browser.id());
        assertThrows(IllegalStateException.class, () -> kept.getAttribute("cart"));
        assertThrows(IllegalStateException.class, kept::getCreationTime);
        assertWarnedOnce("now throws IllegalStateException");
    }

    @Test
    void listenerSetsATimeoutAndRemovesAnAttribute() {
        SessnodeSession draft = stored("role", "admin");
        draft.setAttribute("language", "de");
        server.repository().defaults.save(draft);
        assertEquals(0, console.count("sessionCreated"));

        draft = stored("role", "admin");
        draft.removeAttribute("role");
        draft.setMaxInactiveInterval(Duration.ofMinutes(1));
        server.repository().defaults.save(draft);
        assertWarnedOnce("now replaces spring.session.timeout");
        assertWarnedOnce("attribute \"role\" is dropped");
    }

    @Test
    @Tag("slow")
    void siteWithOnlySessionBeansStartsWithoutRoomForAGroup() {
        try (SessnodeClient client = SessnodeClient.builder().nodes(Server.cluster().nodes()).keyFile(Server.cluster().keyFile())
                .application("crowded").build()) {
            for (int i = 0; i < 8; i++) {
                try (Subscription other = client.subscribe(ConsumerGroup.named("other-" + i), event -> { })) {
                    other.awaitRegistered(Duration.ofMinutes(1));
                }
            }
        }
        try (Server crowded = Server.connected(new SpringApplicationBuilder(Shop.class, Beans.class), Console.WARNINGS,
                "sessnode.application=crowded", "sessnode.event-group=own")) {
            assertEquals("[tea]", new Browser().page(crowded, "/add?item=tea"));
        }
        assertWarnedOnce("beans do not run until the consumer group is registered");
        assertWarnedOnce("Set sessnode.event-group");
    }

    private static SessnodeSession stored(String name, Object value) {
        SessnodeSession session = server.repository().createSession();
        session.setAttribute(name, value);
        server.repository().save(session);
        return server.repository().findById(session.getId());
    }

    private static void assertWarnedOnce(String text) {
        assertEquals(1, console.count(text), console::toString);
    }

    static class Beans {
        @Bean
        @SessionScope
        Runnable basket() {
            return () -> { };
        }
    }
}
