package io.github.sessnode.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.sessnode.Commit;
import io.github.sessnode.SessionEvent;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionDestroyedEvent;
import org.springframework.session.events.SessionExpiredEvent;

class EventsTest {
    private final Server a = Server.shared(0);
    private final Server b = Server.shared(1);
    private final Browser browser = new Browser();

    @Test
    void oneServerHearsOfCreationAndLogoutWithTheContents() {
        browser.page(a, "/add?item=tea");
        String anonymous = browser.id();
        assertEquals(List.of("SessionCreatedEvent [tea]"), Heard.await(anonymous, 1));
        String id = browser.logIn(b, "hal").id();
        browser.page(b, "/add?item=jam");
        browser.status(a, "/logout");

        assertEquals(List.of("SessionDeletedEvent [tea, jam]", "sessionDestroyed [tea, jam]"), Heard.await(id, 2));
        assertEquals(List.of("SessionCreatedEvent [tea]"), Heard.await(anonymous, 1), "a change of id is no end");
    }

    @Test
    void oneServerHearsOfExpiryWithTheContents() {
        browser.page(a, "/add?item=tea");
        Heard.await(browser.id(), 1);
        a.client().commit(Commit.update(browser.id()).expiry(Duration.ofSeconds(1), Duration.ZERO));

        assertEquals(List.of("SessionCreatedEvent [tea]", "SessionExpiredEvent [tea]", "sessionDestroyed [tea]"),
                Heard.await(browser.id(), 3));
        assertEquals("no session", browser.page(b, "/cart"));
    }

    @Test
    void anEventComesAgainAfterAListenerHasFailed() {
        SessnodeSession session = a.repository().createSession();
        Heard.FAILING.add(session.getId());
        a.repository().save(session);

        assertEquals(List.of("SessionCreatedEvent null"), Heard.await(session.getId(), 1));
        assertFalse(Heard.FAILING.contains(session.getId()));
    }

    @Test
    void anEventIsGivenUpAtTheTenthFailure() {
        EventPublisher publisher = a.context().getBean(EventPublisher.class);
        String id = SessnodeClient.newId();
        Heard.FAILING.add(id);
        assertThrows(IllegalStateException.class, () -> publisher.handle(expiry(id, 9)));
        Heard.FAILING.add(id);
        publisher.handle(expiry(id, 10));
        assertFalse(Heard.FAILING.contains(id), "the listener was not called");
    }

    @Test
    void listenersWaitForTheStartAndCanCleanUpWithAWatch() {
        try (Server server = Server.connected(new SpringApplicationBuilder(Shop.class, Online.class), "sessnode.application=online")) {
            Online online = server.context().getBean(Online.class);
            assertFalse(online.heardDuringStart);
            String id = online.created.orTimeout(2, TimeUnit.MINUTES).join();
            assertEquals(Set.of(id), online.ids);
            server.client().commit(Commit.destroy(id));
            Await.until("the entry is removed", online.ids::isEmpty);
        }
    }

    @Test
    void onlyEventsWithAListenerAreWanted() {
        assertEquals(List.of(false, false, false), wanted(ToAll.class));
        assertEquals(List.of(false, true, true), wanted(ToEnds.class));
        assertEquals(List.of(true, false, false), wanted(ToCreation.class));
        assertEquals(List.of(true, true, true), wanted(OfServlets.class));
    }

    private static SessionEvent expiry(String id, int attempt) {
        Map<String, Object> fields = Map.of("id", "event", "kind", SessionEvent.Kind.EXPIRED, "sessionId", id, "attempt", attempt,
                "created", Instant.EPOCH, "lastAccessed", Instant.EPOCH, "contents", Map.of(), "contentsDropped", true);
        return (SessionEvent) Proxy.newProxyInstance(SessionEvent.class.getClassLoader(), new Class<?>[] {SessionEvent.class},
                (proxy, method, arguments) -> fields.get(method.getName()));
    }

    /** Returns whether created, deleted and expired events are wanted. */
    private static List<Boolean> wanted(Class<?> listener) {
        try (var context = new AnnotationConfigApplicationContext(listener)) {
            return Stream.of(SessionCreatedEvent.class, SessionDeletedEvent.class, SessionExpiredEvent.class)
                    .map(event -> Listeners.want(context, event)).toList();
        }
    }

    /** Keeps the ids of live sessions. It creates a session in the last phase of the start, when the subscription already runs. */
    static class Online implements HttpSessionListener, SmartLifecycle {
        private final Set<String> ids = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<String> created = new CompletableFuture<>();
        private final SessnodeClient client;
        private boolean heardDuringStart;
        private boolean running;

        Online(SessnodeClient client) {
            this.client = client;
        }

        @Override
        public void sessionCreated(HttpSessionEvent event) {
            String id = event.getSession().getId();
            ids.add(id);
            client.watch(id, end -> ids.remove(id));
            created.complete(id);
        }

        @Override
        public void start() {
            client.commit(Commit.create(SessnodeClient.newId()));
            heardDuringStart = created.copy().completeOnTimeout(null, 1, TimeUnit.SECONDS).join() != null;
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }

    static class ToAll {
        @EventListener
        void on(ApplicationEvent event) {
        }
    }

    static class ToEnds {
        @EventListener
        void on(SessionDestroyedEvent event) {
        }
    }

    @Lazy
    static class ToCreation implements ApplicationListener<SessionCreatedEvent> {
        @Override
        public void onApplicationEvent(SessionCreatedEvent event) {
        }
    }

    static class OfServlets implements HttpSessionListener {
    }
}
