package io.github.sessnode.spring;

import io.github.sessnode.SessnodeClient;
import io.github.sessnode.internal.web.Reflection;
import jakarta.servlet.ServletContext;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.SmartApplicationListener;
import org.springframework.session.MapSession;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.util.ClassUtils;

/** Closes this server's WebSockets when their session ends on any server. No other listener hears of that. */
final class WebSockets implements SmartApplicationListener {
    private static final String PACKAGE = "org.springframework.session.web.socket.";
    private static final String TOMCAT_PACKAGE = "org.apache.tomcat.websocket.server.";

    private final SessnodeClient client;
    private final ApplicationContext context;
    /** The live sessions that have had a WebSocket here. A watch ends with its session or the client. */
    private final Set<String> watchedIds = ConcurrentHashMap.newKeySet();
    /** The same for the WebSockets that Tomcat has opened, of which Spring Session need not know. */
    private final Set<String> upgradedIds = ConcurrentHashMap.newKeySet();

    WebSockets(SessnodeClient client, ApplicationContext context) {
        this.client = client;
        this.context = context;
    }

    @Override
    public boolean supportsEventType(Class<? extends ApplicationEvent> type) {
        return type.getName().equals(PACKAGE + "events.SessionConnectEvent");
    }

    @Override
    public void onApplicationEvent(ApplicationEvent connected) {
        Map<?, ?> attributes = (Map<?, ?>) Reflection.call(Reflection.call(connected, "getWebSocketSession"), "getAttributes");
        if (attributes.get("SPRING.SESSION.ID") instanceof String id && SessnodeClient.isId(id)) {
            tellRegistry(connected); // The watch may report an end before the registry has had its turn with this event.
            watchOnce(watchedIds, id, () -> tellRegistry(new SessionDeletedEvent(this, new MapSession(id))));
        }
    }

    /** Makes Tomcat close the WebSockets of a login. Newer releases file them under a key in the session, which is at first its id. */
    void upgraded(SessnodeSession session, ServletContext servlets) {
        Object container = servlets.getAttribute("jakarta.websocket.server.ServerContainer");
        if (!Reflection.isA(container, TOMCAT_PACKAGE + "WsServerContainer")) {
            return;
        }
        String id = session.getId();
        if (ClassUtils.hasMethod(container.getClass(), "closeAuthenticatedSession", String.class)) {
            watchOnce(upgradedIds, id, () -> Reflection.call(container, "closeAuthenticatedSession", id));
        } else {
            Object binding = session.attributes().inspect(TOMCAT_PACKAGE + "WsHttpSessionBindingListener");
            watchOnce(upgradedIds, id,
                    () -> Reflection.call(container, "handleHttpSessionKeyUnbound", binding == null ? id : Reflection.get(binding, "key")));
        }
    }

    private void watchOnce(Set<String> watched, String id, Runnable close) {
        if (watched.add(id)) {
            client.watch(id, end -> {
                watched.remove(id);
                close.run();
            });
        }
    }

    @SuppressWarnings("unchecked")
    private void tellRegistry(ApplicationEvent event) {
        for (Object registry : Reflection.beans(context, PACKAGE + "handler.WebSocketRegistryListener")) {
            ((ApplicationListener<ApplicationEvent>) registry).onApplicationEvent(event);
        }
    }
}
