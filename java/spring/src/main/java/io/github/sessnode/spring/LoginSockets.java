package io.github.sessnode.spring;

import io.github.sessnode.SessnodeClient;
import io.github.sessnode.internal.web.Reflection;
import jakarta.servlet.ServletContext;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.springframework.util.ClassUtils;

/** Makes Tomcat close the WebSockets of a login when its session ends. It follows the changes of id that this server makes. */
final class LoginSockets {
    private static final String PACKAGE = "org.apache.tomcat.websocket.server.";

    private final SessnodeClient client;
    private final ServletContext servletContext;
    /** The live sessions that have had a WebSocket here. Each has one watch, which ends with the session or the client. */
    private final Map<String, Login> byId = new ConcurrentHashMap<>();

    /** The ids that follow the watched one, and the keys under which Tomcat may have filed the WebSockets. */
    private record Login(Deque<String> laterIds, Set<Object> keys) {
    }

    LoginSockets(SessnodeClient client, ServletContext servletContext) {
        this.client = client;
        this.servletContext = servletContext;
    }

    /** Notes a handshake. Tomcat's key is the session's id, but newer releases keep the first one in an attribute. */
    void upgraded(SessnodeSession session) {
        String id = session.getId();
        Object binding = session.attributes().inspect(PACKAGE + "WsHttpSessionBindingListener");
        Login fresh = new Login(new ConcurrentLinkedDeque<>(), ConcurrentHashMap.newKeySet());
        Login login = byId.computeIfAbsent(id, key -> fresh);
        login.keys.add(binding == null ? id : Reflection.get(binding, "key"));
        if (login == fresh) {
            watch(login, id);
        }
    }

    /** Tells that this server is about to commit a new id. */
    void renew(String formerId, String id) {
        Login login = byId.remove(formerId);
        if (login != null) {
            byId.put(id, login);
            login.laterIds.add(id);
        }
    }

    /** A commit may still be giving the session its newest id, so the watch goes from each id to the next. */
    private void watch(Login login, String id) {
        client.watch(id, end -> {
            String next = login.laterIds.poll();
            if (next != null) {
                watch(login, next);
            } else {
                byId.remove(id, login);
                login.keys.forEach(this::close);
            }
        });
    }

    private void close(Object key) {
        Object container = servletContext.getAttribute("jakarta.websocket.server.ServerContainer");
        if (Reflection.isA(container, PACKAGE + "WsServerContainer")) {
            boolean isOlder = ClassUtils.hasMethod(container.getClass(), "closeAuthenticatedSession", String.class);
            Reflection.call(container, isOlder ? "closeAuthenticatedSession" : "handleHttpSessionKeyUnbound", key);
        }
    }
}
