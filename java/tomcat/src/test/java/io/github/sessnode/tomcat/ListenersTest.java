package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.Commit;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.testing.Await;
import io.github.sessnode.testing.TestCluster;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionBindingEvent;
import jakarta.servlet.http.HttpSessionBindingListener;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import jakarta.websocket.DeploymentException;
import jakarta.websocket.Endpoint;
import jakarta.websocket.EndpointConfig;
import jakarta.websocket.server.ServerContainer;
import jakarta.websocket.server.ServerEndpointConfig;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.Session;
import org.apache.catalina.core.StandardContext;
import org.apache.catalina.util.ServerInfo;
import org.apache.tomcat.websocket.server.WsSci;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.support.GenericApplicationContext;

/** Where and when listeners run. */
final class ListenersTest {
    private static final Site SITE = Site.of("listeners", ListenersTest::setUp);
    private static final Site ORACLE = Site.oracle("listeners-oracle", ListenersTest::setUp);

    /** Tells the client when Tomcat has registered the connection. */
    public static final class Greeter extends Endpoint {
        @Override
        public void onOpen(jakarta.websocket.Session session, EndpointConfig config) {
            session.getAsyncRemote().sendText("hello");
        }
    }

    /** Claims to be serializable, but has a part that is not. */
    private record Handle(Object part) implements Serializable, HttpSessionBindingListener {
        @Override
        public void valueUnbound(HttpSessionBindingEvent event) {
            Journal.add(event.getSession(), "unbound handle");
        }
    }

    /** Is not serializable, and runs an action when it is unbound. */
    private record Cleanup(Runnable action) implements HttpSessionBindingListener {
        @Override
        public void valueUnbound(HttpSessionBindingEvent event) {
            action.run();
        }
    }

    private static void setUp(StandardContext context) {
        context.addServletContainerInitializer(new WsSci(), null);
        context.addServletContainerInitializer((classes, servletContext) -> {
            try {
                ((ServerContainer) servletContext.getAttribute(ServerContainer.class.getName()))
                        .addEndpoint(ServerEndpointConfig.Builder.create(Greeter.class, "/socket").build());
            } catch (DeploymentException e) {
                throw new ServletException(e);
            }
        }, null);
    }

    static List<Site> both() {
        return List.of(SITE, ORACLE);
    }

    @AfterAll
    static void stop() {
        SITE.close();
        ORACLE.close();
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void listenersRunWhereTheChangeIsMadeAndNotForALoad(Site site) {
        Visitor visitor = site.visitor().set(A, "x", new Journal.Bound("one"));
        visitor.get(B, "x");
        visitor.set(A, "y", 1).set(B, "x", new Journal.Bound("two")).change(B, session -> session.removeAttribute("y"))
                .change(A, HttpSession::invalidate);
        assertEquals(List.of("created", "bound one", "added x", "added y", "bound two", "unbound one", "replaced x two", "removed y 1",
                "destroyed {x=two}", "unbound two", "removed x two"), Journal.of(visitor));
    }

    @Test
    void sessionDestroyedRunsOnceForLogoutExpiryAndOperator() {
        Visitor loggedOut = SITE.visitor().set(A, "seat", "1A").change(B, HttpSession::invalidate);
        Visitor destroyed = SITE.visitor().set(A, "seat", "2A").set(B, "seat", "2B");
        TestCluster.shared().command("destroy", "-app", SITE.name, destroyed.storedId());
        Visitor expired = expiring(SITE, new Journal.Bound("3A"));
        Await.until("both have ended", () -> Journal.of(expired).size() == 6 && !Journal.ends(destroyed).isEmpty());
        awaitEventsOf(loggedOut);
        assertEquals(List.of("created", "bound 3A", "added seat", "destroyed {seat=3A}", "unbound 3A", "removed seat 3A"),
                Journal.of(expired));
        assertEquals(List.of("destroyed {seat=2B}"), Journal.ends(destroyed));
        assertEquals(List.of("destroyed {seat=1A}"), Journal.ends(loggedOut));
        assertEquals(List.of("no session", "no session"), List.of(expired.get(A, "seat"), destroyed.get(B, "seat")));
    }

    @Test
    void sessionDestroyedRunsWhenTheCreatingServerIsGone() {
        try (Site first = new Site("gone"); Site second = new Site("gone")) {
            first.deploy(A, context -> { });
            Visitor visitor = first.visitor().set(A, "seat", "4A");
            first.undeploy();
            second.client().commit(Commit.update(visitor.storedId()).expiry(Duration.ofSeconds(1), Duration.ZERO));
            second.deploy(B, context -> { });
            Await.until("the session has ended", () -> !Journal.ends(visitor).isEmpty());
            assertEquals(List.of("destroyed {seat=4A}"), Journal.ends(visitor));
        }
    }

    @Test
    void parallelLogoutsRunSessionDestroyedOnce() {
        for (int round = 0; round < 10; round++) {
            Visitor visitor = SITE.visitor().set(A, "seat", "5A");
            CyclicBarrier loaded = new CyclicBarrier(2);
            Stream.of(A, B).map(server -> visitor.at(SITE).start(server, (request, response) -> {
                HttpSession session = request.getSession();
                loaded.await(2, TimeUnit.MINUTES);
                session.invalidate();
                return null;
            })).toList().forEach(logout -> assertEquals(200, logout.join().statusCode()));
            assertEquals(List.of("destroyed {seat=5A}"), Journal.ends(visitor));
        }
    }

    @Test
    void logoutOfAFullSessionLeavesTheListenersToItsEvent() {
        Visitor visitor = SITE.visitor().change(A, session -> IntStream.range(0, 254).forEach(i -> session.setAttribute("a" + i, i)));
        visitor.at(SITE).change(B, HttpSession::invalidate);
        assertEquals("no session", visitor.get(A, "a0"));
        Await.until("the listener has run", () -> Journal.ends(visitor).size() == 1);
    }

    @Test
    void staleCopyIsNotExpiredByTheLocalClock() {
        Visitor visitor = SITE.visitor().set(A, "x", 1);
        Session copy = SITE.manager(A).findSession(visitor.cookie);
        copy.setCreationTime(System.currentTimeMillis() - Duration.ofDays(1).toMillis()); // also sets the times of access
        assertTrue(copy.isValid());
        SITE.manager(A).processExpires();
        assertEquals("1", visitor.get(B, "x"));
        assertEquals(List.of(), Journal.ends(visitor));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void valueThatFailsToSerializeIsUnbound(Site site) {
        Visitor visitor = site.visitor().set(A, "handle", new Handle(new Object())).change(B, HttpSession::invalidate);
        Await.until("the value is unbound", () -> Journal.of(visitor).contains("unbound handle"));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void localValueIsUnboundOnceWhenAnotherServerOverwritesOrRemovesIt(Site site) {
        for (String replacement : Arrays.asList("new", null)) {
            Visitor visitor = site.visitor();
            AtomicInteger unbound = new AtomicInteger();
            for (int round = 1; round <= 2; round++) {
                visitor.set(A, "plain", new Cleanup(unbound::incrementAndGet)).set(A, "handle", new Handle(new Object()));
                visitor.set(B, "other", round);
                for (String name : List.of("plain", "handle")) {
                    assertEquals("true", visitor.read(A, session -> session.getAttribute(name) instanceof HttpSessionBindingListener));
                    visitor.set(B, name, replacement);
                    assertEquals(String.valueOf(replacement), visitor.get(A, name));
                    assertEquals(String.valueOf(replacement), visitor.get(B, name));
                }
                assertEquals(List.of(round, round), List.of(unbound.get(), Collections.frequency(Journal.of(visitor), "unbound handle")));
            }
            visitor.change(A, HttpSession::invalidate);
            assertEquals(List.of(2, 2), List.of(unbound.get(), Collections.frequency(Journal.of(visitor), "unbound handle")));
        }
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void localValueIsUnboundAlsoAfterManyOthersHaveComeAndGone(Site site) {
        AtomicInteger unbound = new AtomicInteger();
        Visitor visitor = site.visitor().set(A, "first", new Cleanup(unbound::incrementAndGet)).change(A, session -> {
            for (int i = 0; i < 300; i++) {
                session.setAttribute("upload" + i, new Object());
                session.removeAttribute("upload" + i);
            }
            session.setAttribute("last", new Cleanup(unbound::incrementAndGet));
        });
        assertEquals(0, unbound.get());
        visitor.set(B, "first", null).set(B, "last", null);
        assertEquals("null null 2", visitor.get(A, "first") + " " + visitor.get(A, "last") + " " + unbound.get());
    }

    @Test
    void eachServerOfADistributableApplicationCleansItsOwnMap() {
        Set<String> online = ConcurrentHashMap.newKeySet();
        HttpSessionListener listener = new HttpSessionListener() {
            @Override
            public void sessionCreated(HttpSessionEvent event) {
                online.add("a");
                event.getSession().setAttribute("sessnode.local.online", new Cleanup(() -> online.remove("a")));
            }
        };
        try (Site site = Site.of("own-map", context -> context.setDistributable(true))) {
            site.context(A).addApplicationLifecycleListener(listener);
            for (Consumer<HttpSession> end : List.<Consumer<HttpSession>>of(HttpSession::invalidate, s -> s.setMaxInactiveInterval(1))) {
                online.add("b");
                Visitor visitor = site.visitor().set(A, "x", 1).set(B, "sessnode.local.online", new Cleanup(() -> online.remove("b")));
                visitor.get(A, "x");
                assertEquals(Set.of("a", "b"), online);
                visitor.change(B, end::accept);
                Await.until("both servers have cleaned up", online::isEmpty);
            }
        }
    }

    @Test
    void listenersWaitForASpringApplicationThatEmbedsTomcat() {
        try (Site first = new Site("in-spring"); Site second = new Site("in-spring"); var spring = new GenericApplicationContext()) {
            first.deploy(A, context -> { });
            Visitor visitor = first.visitor().set(A, "seat", "7A");
            first.undeploy();
            second.client().commit(Commit.destroy(visitor.storedId()));
            spring.registerBean("early", Object.class, () -> {
                second.deploy(B, context -> context.addServletContainerInitializer((classes, servletContext) ->
                        servletContext.setAttribute("org.springframework.web.context.WebApplicationContext.ROOT", spring), null));
                spring.publishEvent("an event during the start");
                new CompletableFuture<Void>().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
                return Journal.ends(visitor);
            });
            spring.refresh();
            assertEquals(List.of(), spring.getBean("early"));
            Await.until("the listener has run", () -> !Journal.ends(visitor).isEmpty());
        }
    }

    @Test
    void localValueIsUnboundWhenItsContextStops() {
        try (Site site = new Site("stopping")) {
            site.deploy(A, context -> { });
            Visitor visitor = site.visitor().set(A, "handle", new Handle(new Object()));
            site.undeploy();
            assertTrue(Journal.of(visitor).contains("unbound handle"));
        }
    }

    @Test
    void listenersWaitUntilTheApplicationHasStarted() {
        try (Site first = new Site("starting"); Site second = new Site("starting")) {
            first.deploy(A, context -> { });
            Visitor visitor = first.visitor().set(A, "seat", "6A");
            first.undeploy();
            second.client().commit(Commit.destroy(visitor.storedId()));
            List<String> early = new ArrayList<>();
            second.deploy(B, context -> ((Lifecycle) context.getManager()).addLifecycleListener(event -> {
                if (event.getType().equals(Lifecycle.AFTER_START_EVENT)) { // Filters and servlets start after the manager.
                    new CompletableFuture<Void>().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
                    early.addAll(Journal.ends(visitor));
                }
            }));
            assertEquals(List.of(), early);
            Await.until("the listener has run", () -> !Journal.ends(visitor).isEmpty());
        }
    }

    @Test
    void localAttributeIsUnboundWhenTheSessionEndsElsewhere() {
        Visitor visitor = SITE.visitor().set(A, "local", new HttpSessionBindingListener() {
            @Override
            public void valueUnbound(HttpSessionBindingEvent event) {
                Journal.add(event.getSession(), "unbound local");
            }
        });
        visitor.run(A, (request, response) -> request.changeSessionId());
        assertEquals("true", visitor.read(A, session -> session.getAttribute("local") != null));
        visitor.change(B, HttpSession::invalidate);
        Await.until("the attribute is unbound", () -> Journal.of(visitor).contains("unbound local"));
        assertEquals(List.of("destroyed {}"), Journal.ends(visitor));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void webSocketClosesAtALogoutOnAnotherServer(Site site) throws Exception {
        Visitor visitor = site.visitor();
        visitor.run(B, (request, response) -> {
            request.getSession();
            request.login("ann", "open-sesame");
            return null;
        });
        CompletableFuture<Void> greeted = new CompletableFuture<>();
        CompletableFuture<Integer> closed = new CompletableFuture<>();
        Visitor.HTTP.newWebSocketBuilder().header("Cookie", "JSESSIONID=" + visitor.cookie)
                .buildAsync(URI.create("ws://" + A.address() + "/" + site + "/socket"), new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
                        socket.request(1);
                        greeted.complete(null);
                        return null;
                    }

                    @Override
                    public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
                        closed.complete(status);
                        return null;
                    }
                }).join();
        greeted.get(1, TimeUnit.MINUTES);
        // Tomcat registers a connection after onOpen. Only then does it count as open.
        Await.until("the connection is registered", () -> hasRegistered(site));
        visitor.change(B, HttpSession::invalidate);
        assertEquals(1008, closed.get(1, TimeUnit.MINUTES));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void accessOutsideARequestIsCommitted(Site site) throws Exception {
        Visitor visitor = site.visitor().set(A, "cart", new ArrayList<>());
        Session session = site.context(A).getManager().findSession(visitor.cookie);
        visitor.change(B, other -> Site.cart(other).add("request"));
        Consumer<HttpSession> add = accessed -> Site.cart(accessed).add("outside");
        if (ServerInfo.getServerNumber().startsWith("11.")) {
            Method getAccessor = HttpSession.class.getMethod("getAccessor");
            getAccessor.getReturnType().getMethod("access", Consumer.class).invoke(getAccessor.invoke(session.getSession()), add);
        } else {
            Session found = site.context(A).getManager().findSession(session.getId());
            found.access();
            add.accept(found.getSession());
            found.endAccess();
        }
        assertEquals("[request, outside]", visitor.get(B, "cart"));

        Await.until("no request uses the copy", () -> !(session instanceof SessnodeSession copy && copy.usage.isInUse()));
        session.getSession().setAttribute("kept", "reference");
        assertEquals("reference", visitor.get(B, "kept"));
        session.getSession().invalidate();
        assertEquals("no session", visitor.get(B, "kept"));
    }

    private static Visitor expiring(Site site, Object seat) {
        return site.visitor().change(A, session -> {
            session.setAttribute("seat", seat);
            session.setMaxInactiveInterval(1);
        });
    }

    /** Waits for a later event of the same slot. */
    private static void awaitEventsOf(Visitor visitor) {
        String id = SessnodeClient.newIdFor(visitor.storedId());
        SITE.client().commit(Commit.create(id).set("sessnode:tomcat:context", SITE.name.getBytes(StandardCharsets.UTF_8)));
        SITE.client().commit(Commit.destroy(id));
        Visitor later = SITE.visitor();
        later.cookie = id.replace(".", "");
        Await.until("a later event is handled", () -> !Journal.ends(later).isEmpty());
    }

    /** The container's field has another name in newer releases. */
    private static boolean hasRegistered(Site site) {
        Object container = site.context(A).getServletContext().getAttribute(ServerContainer.class.getName());
        try {
            for (Field field : container.getClass().getDeclaredFields()) {
                if (List.of("authenticatedSessions", "httpSessionKeyToWebSocketSession").contains(field.getName())) {
                    field.setAccessible(true);
                    return ((Map<?, ?>) field.get(container)).values().stream().anyMatch(sockets -> !((Set<?>) sockets).isEmpty());
                }
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
        throw new IllegalStateException("WsServerContainer has no known map of authenticated sessions");
    }
}
