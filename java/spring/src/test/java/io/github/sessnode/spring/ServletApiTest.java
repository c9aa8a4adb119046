package io.github.sessnode.spring;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.sessnode.testing.Await;
import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionActivationListener;
import jakarta.servlet.http.HttpSessionBindingEvent;
import jakarta.servlet.http.HttpSessionBindingListener;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import jakarta.websocket.Endpoint;
import jakarta.websocket.EndpointConfig;
import jakarta.websocket.server.ServerContainer;
import jakarta.websocket.server.ServerEndpointConfig;
import java.io.Serializable;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.session.SessionInformation;
import org.springframework.security.core.session.SessionRegistry;
import org.springframework.security.core.session.SessionRegistryImpl;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The parts of the servlet API that Spring Session leaves out work as they do in Tomcat. */
class ServletApiTest {
    private static final Server SERVER = Server.connected(new SpringApplicationBuilder(Portal.class), "sessnode.application=portal",
            "spring.security.user.password=secret", "sessnode.user-limit=9");
    private static final String USER_NAME = SessnodeSessionRepository.PRINCIPAL_NAME_INDEX_NAME;
    private static final Map<String, HttpSession> CREATED = new ConcurrentHashMap<>();
    private static final List<String> UNBOUND = new CopyOnWriteArrayList<>();
    private static volatile Function<HttpServletRequest, Object> action;

    private final Browser browser = new Browser();

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    @Test
    void defaultsOfAListenerDoNotReplaceWhatTheFirstRequestHasSet() {
        change(session -> session.setAttribute("role", "admin"));
        awaitDefaults();
        assertEquals("admin de 900", read(session ->
                session.getAttribute("role") + " " + session.getAttribute("language") + " " + session.getMaxInactiveInterval()));
    }

    @Test
    void defaultsDoNotReplaceWhatARequestSetsWhileTheListenerRuns() {
        Shop.Gate gate = Shop.Gate.close("listener");
        change(session -> session.setAttribute("gate", gate.name()));
        gate.awaitRequest();
        change(session -> {
            session.setAttribute("role", "admin");
            session.setMaxInactiveInterval(7200);
        });
        gate.open();
        awaitDefaults();
        assertEquals("admin 7200", read(session -> session.getAttribute("role") + " " + session.getMaxInactiveInterval()));
    }

    @Test
    void userWhomAListenerSetsCanBeLoggedOutByName() {
        change(session -> session.setAttribute("badge", "kiosk"));
        awaitDefaults();
        assertEquals(1, SERVER.repository().deleteByPrincipalName("kiosk"));
    }

    @Test
    void userWhomAListenerSetsIsLimited() {
        action = request -> {
            request.getSession().setAttribute("badge", "crowd");
            return "set";
        };
        for (int i = 0; i < 10; i++) {
            Browser each = new Browser();
            each.page(SERVER, "/run");
            Await.until("the defaults are stored", () -> SERVER.repository().findById(each.id()).getAttribute("language") != null);
        }
        assertEquals(9, SERVER.repository().findByPrincipalName("crowd").size());
    }

    @Test
    void listenerCannotLogInABlockedUser() {
        SERVER.repository().user("banned").logOut(Duration.ofHours(1));
        change(session -> { });
        awaitDefaults();
        SessnodeSession draft = SERVER.repository().findById(browser.id());
        draft.setAttribute(USER_NAME, "banned");
        SERVER.repository().defaults.save(draft);
        assertEquals("null", read(session -> session.getAttribute(USER_NAME)));
    }

    @Test
    void listenerDoesNotReplaceTheUserOfARequest() {
        change(session -> {
            session.setAttribute("badge", "visitor");
            session.setAttribute("SPRING_SECURITY_CONTEXT", new SecurityContextImpl(new TestingAuthenticationToken("member", "")));
        });
        awaitDefaults();
        assertEquals("null", read(session -> session.getAttribute(USER_NAME)));
        assertEquals(1, SERVER.repository().deleteByPrincipalName("member"));
    }

    @Test
    void jobOfARunningRequestEndsASessionThatHasGotANewId() {
        change(session -> { });
        String newId = read(session -> inJob(() -> {
            SessnodeSession elsewhere = SERVER.repository().findById(session.getId());
            String id = elsewhere.changeSessionId();
            SERVER.repository().save(elsewhere);
            session.invalidate();
            return id;
        }));
        assertNull(SERVER.repository().findById(newId));
    }

    @Test
    void registryFollowsANewIdThatAJobSaves() {
        browser.logIn(SERVER, "user");
        browser.page(SERVER, "/renew-in-job");
        assertNotNull(SERVER.context().getBean(SessionRegistry.class).getSessionInformation(browser.id()));
    }

    @Test
    void jobOfARunningRequestNoticesALogout() {
        change(session -> session.setAttribute("role", "admin"));
        assertEquals("IllegalStateException", read(session -> CompletableFuture.supplyAsync(() -> {
            SERVER.repository().deleteById(session.getId());
            return session.getAttribute("role");
        }, job -> new Thread(job).start()).exceptionally(failure -> failure.getCause().getClass().getSimpleName()).join()));
    }

    @Test
    void listenerCanKeepTheSessionToRevokeARoleAndToEndIt() {
        change(session -> session.setAttribute("role", "admin"));
        HttpSession kept = created();
        kept.removeAttribute("role");
        assertEquals("null", read(session -> session.getAttribute("role")));
        kept.invalidate();
        assertNull(SERVER.repository().findById(browser.id()));
    }

    @Test
    void listenersSessionRefusesWritesAfterANewId() {
        change(session -> { });
        HttpSession kept = created();
        run(HttpServletRequest::changeSessionId);
        assertThrows(IllegalStateException.class, () -> kept.removeAttribute("role"));
        assertThrows(IllegalStateException.class, kept::invalidate);
        assertNull(kept.getAttribute("role"));
    }

    @Test
    void valueIsActivated() {
        change(session -> session.setAttribute("seat", new Seat()));
        assertEquals("true", read(session -> ((Seat) session.getAttribute("seat")).activatedIn == session));
    }

    @Test
    void logoutUnbindsEachValueOnceWithItsLastState() {
        change(session -> List.of("aisle", "middle", "window").forEach(name -> session.setAttribute(name, new Seat())));
        change(session -> {
            session.removeAttribute("aisle");
            ((Seat) session.getAttribute("window")).row = 7;
            CompletableFuture.runAsync(session::invalidate, job -> new Thread(job).start()).join();
        });
        Await.until("all are unbound", () -> UNBOUND.size() >= 3);
        assertEquals(List.of("aisle 0", "middle 0", "window 7"), UNBOUND);
    }

    @Test
    void registryFollowsANewId() {
        browser.logIn(SERVER, "user");
        run(HttpServletRequest::changeSessionId);
        SessionInformation entry = SERVER.context().getBean(SessionRegistry.class).getSessionInformation(browser.id());
        assertEquals(browser.id(), entry == null ? null : entry.getSessionId());
    }

    @Test
    void logoutClosesThePlainWebSocketOfALogin() throws Exception {
        browser.logIn(SERVER, "user");
        BlockingQueue<String> heard = new LinkedBlockingQueue<>();
        WebSocket.Listener listener = new WebSocket.Listener() {
            @Override
            public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
                heard.add(text.toString());
                socket.request(1);
                return null;
            }

            @Override
            public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
                heard.add("closed with " + status);
                return null;
            }
        };
        HttpClient.newHttpClient().newWebSocketBuilder().header("Cookie", Browser.cookieFor(browser.id()))
                .buildAsync(URI.create(SERVER.uri("/socket").toString().replace("http:", "ws:")), listener).join().sendText("hello", true);
        assertEquals("hello", heard.poll(30, TimeUnit.SECONDS));
        run(HttpServletRequest::changeSessionId);
        assertNull(heard.poll(500, TimeUnit.MILLISECONDS));
        SERVER.client().destroySessionsOf("user");
        assertEquals("closed with 1008", heard.poll(30, TimeUnit.SECONDS));
    }

    private static <T> T inJob(Callable<T> work) {
        FutureTask<T> job = new FutureTask<>(work);
        new Thread(job).start();
        return assertDoesNotThrow(() -> job.get());
    }

    private void awaitDefaults() {
        Await.until("the defaults are stored", () -> read(session -> session.getAttribute("language")).equals("de"));
    }

    private HttpSession created() {
        awaitDefaults();
        return CREATED.get(browser.id());
    }

    private void change(Consumer<HttpSession> change) {
        read(session -> {
            change.accept(session);
            return "changed";
        });
    }

    private String read(Function<HttpSession, Object> read) {
        return run(request -> read.apply(request.getSession()));
    }

    private String run(Function<HttpServletRequest, Object> next) {
        action = next;
        return browser.page(SERVER, "/run");
    }

    private static final class Seat implements Serializable, HttpSessionActivationListener, HttpSessionBindingListener {
        private static final long serialVersionUID = 1;
        private transient HttpSession activatedIn;
        private int row;

        @Override
        public void sessionDidActivate(HttpSessionEvent event) {
            activatedIn = event.getSession();
        }

        @Override
        public void valueUnbound(HttpSessionBindingEvent event) {
            UNBOUND.add(event.getName() + " " + row);
        }
    }

    /** Returns each message. */
    public static final class Echo extends Endpoint {
        @Override
        public void onOpen(jakarta.websocket.Session socket, EndpointConfig config) {
            socket.addMessageHandler(String.class, text -> socket.getAsyncRemote().sendText(text));
        }
    }

    @RestController
    @EnableAutoConfiguration
    static class Portal implements HttpSessionListener {
        @Bean
        SessionRegistry registry() {
            return new SessionRegistryImpl();
        }

        @Bean
        SecurityFilterChain security(HttpSecurity http, SessionRegistry registry, ServletContext servlets) throws Exception {
            ((ServerContainer) servlets.getAttribute(ServerContainer.class.getName()))
                    .addEndpoint(ServerEndpointConfig.Builder.create(Echo.class, "/socket").build());
            return http.csrf(csrf -> csrf.disable()).formLogin(login -> { })
                    .sessionManagement(limit -> limit.maximumSessions(9).sessionRegistry(registry)).build();
        }

        @GetMapping("/run")
        String run(HttpServletRequest request) {
            return String.valueOf(action.apply(request));
        }

        @GetMapping("/renew-in-job")
        void renewInJob(HttpServletRequest request, HttpServletResponse response) {
            inJob(() -> {
                request.changeSessionId();
                response.flushBuffer();
                return null;
            });
        }

        @Override
        public void sessionCreated(HttpSessionEvent event) {
            HttpSession session = event.getSession();
            Shop.Gate.pass(String.valueOf(session.getAttribute("gate")));
            session.setAttribute("role", "guest");
            session.setAttribute("language", "de");
            session.setAttribute(USER_NAME, session.getAttribute("badge"));
            session.setMaxInactiveInterval(900);
            CREATED.put(session.getId(), session);
        }

        @Override
        public void sessionDestroyed(HttpSessionEvent event) {
            event.getSession().removeAttribute("middle");
        }
    }
}
