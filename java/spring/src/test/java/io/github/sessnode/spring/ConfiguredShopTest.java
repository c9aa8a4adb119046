package io.github.sessnode.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.testing.Await;
import java.io.Serializable;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.core.OverridingClassLoader;
import org.springframework.core.io.DefaultResourceLoader;

/** A shop with settings of its own and no listeners. It is the only client of its node, whose counters show what a request costs. */
class ConfiguredShopTest {
    /** Defines its own {@link Coupon}, as the restart loader of devtools does with an application's classes. */
    private static final ClassLoader RESTARTED = new OverridingClassLoader(Coupon.class.getClassLoader()) {
        @Override
        protected boolean isEligibleForOverriding(String name) {
            return name.equals(Coupon.class.getName());
        }
    };

    private static Server server;

    @BeforeAll
    static void start() {
        var application = new SpringApplicationBuilder(Shop.class).resourceLoader(new DefaultResourceLoader(RESTARTED));
        server = Server.start(application, "sessnode.nodes[0]= " + Server.node().nodes(), "sessnode.timeout=30",
                "sessnode.key=" + Server.node().applicationKey("shop"), "sessnode.startup-wait=2m", "sessnode.durability=one",
                "sessnode.key-file=", "sessnode.deserialization-filter=!" + Forbidden.class.getName(),
                "spring.session.timeout=2h", "server.servlet.session.timeout=5m", "spring.main.lazy-initialization=true",
                "server.servlet.session.cookie.name=SID", "server.servlet.session.cookie.path=/shop",
                "server.servlet.session.cookie.domain=shop.example", "server.servlet.session.cookie.max-age=3600",
                "server.servlet.session.cookie.secure=true", "server.servlet.session.cookie.http-only=false",
                "server.servlet.session.cookie.same-site=strict", "server.servlet.session.cookie.partitioned=true");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void thePropertiesApply() {
        var response = new Browser().get(server, "/timeout").join();
        assertEquals("7200", response.body());
        String cookie = response.headers().firstValue("Set-Cookie").orElseThrow();
        assertTrue(cookie.startsWith("SID="), cookie);
        assertEquals(Set.of("Path=/shop", "Domain=shop.example", "Max-Age=3600", "Secure", "SameSite=Strict", "Partitioned"),
                Set.of(cookie.replaceFirst("^[^;]*; ", "").replaceFirst("Expires=[^;]*; ", "").split("; ")));
        assertEquals("shop", server.client().application());
    }

    @Test
    void aRequestCostsOneLoadAndAtMostOneCommit() {
        // Loads and commits: no session, a new one, two reads, two writes, a change of id, a logout.
        List<String> want = List.of("0+0", "0+1", "1+0", "1+0", "1+1", "1+1", "1+1", "1+1");
        List<String> got = costsOfAVisit();
        for (int attempt = 0; attempt < 3 && !got.equals(want); attempt++) {
            got = costsOfAVisit(); // the client repeats a request if the node stalls
        }
        assertEquals(want, got);
    }

    @Test
    void withoutListenersThereIsNoConsumerGroup() {
        assertFalse(server.context().getBean(EventPublisher.class).isRunning());
        assertTrue(Server.shared(0).context().getBean(EventPublisher.class).isRunning());
    }

    @Test
    void attributesAreReadWithTheFilterAndTheApplicationsLoader() {
        SessnodeSession session = server.repository().createSession();
        session.setAttribute("coupon", new Coupon());
        session.setAttribute("forbidden", new ArrayList<>(List.of(new Forbidden())));
        server.repository().save(session);

        SessnodeSession found = server.repository().findById(session.getId());
        assertSame(RESTARTED, found.getAttribute("coupon").getClass().getClassLoader());
        assertNull(found.getAttribute("forbidden"));
    }

    private static List<String> costsOfAVisit() {
        Browser browser = new Browser();
        List<String> costs = new ArrayList<>(List.of(cost(browser, "/cart"), cost(browser, "/add?item=tea")));
        browser.logIn(server, "ned");
        Stream.of("/me", "/cart", "/add?item=jam", "/add-async?item=oil", "/renew?gate=none", "/logout")
                .forEach(path -> costs.add(cost(browser, path)));
        return costs;
    }

    private static String cost(Browser browser, String path) {
        long[] before = counters();
        assertTrue(browser.status(server, path) < 400, path);
        long[] after = counters();
        return (after[0] - before[0]) + "+" + (after[1] - before[1]);
    }

    /** Returns the node's numbers of loads and of commits. */
    private static long[] counters() {
        Pattern address = Pattern.compile("(http://127.0.0.1:\\d+)/readyz");
        Await.until("the node names its admin listener", () -> address.matcher(Server.node().logs()).find());
        String admin = address.matcher(Server.node().logs()).results().findFirst().orElseThrow().group(1);
        String metrics = new Browser().send(HttpRequest.newBuilder(URI.create(admin + "/metrics"))).join().body();
        return Stream.of("load", "commit|destroy").mapToLong(kinds -> Pattern
                .compile("sessnode_requests_total\\{kind=\"(?:" + kinds + ")\".*} (\\d+)").matcher(metrics).results()
                .mapToLong(count -> Long.parseLong(count.group(1))).sum()).toArray();
    }

    record Coupon() implements Serializable {
    }

    record Forbidden() implements Serializable {
    }
}
