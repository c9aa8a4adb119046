package io.github.sessnode.spring;

import io.github.sessnode.SessnodeClient;
import io.github.sessnode.internal.web.Reflection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.SmartApplicationListener;
import org.springframework.session.MapSession;
import org.springframework.session.events.SessionDeletedEvent;

/** Makes Spring Session close this server's WebSockets when their session ends on any server. No other listener hears of that. */
final class WebSockets implements SmartApplicationListener {
    private static final String PACKAGE = "org.springframework.session.web.socket.";

    private final SessnodeClient client;
    private final ApplicationContext context;
    /** The live sessions that have had a WebSocket here. A watch ends with its session or the client. */
    private final Set<String> watchedIds = ConcurrentHashMap.newKeySet();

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
            if (watchedIds.add(id)) {
                client.watch(id, end -> {
                    watchedIds.remove(id);
                    tellRegistry(new SessionDeletedEvent(this, new MapSession(id)));
                });
            }
        }
    }

    @SuppressWarnings("unchecked")
    private void tellRegistry(ApplicationEvent event) {
        for (Object registry : Reflection.beans(context, PACKAGE + "handler.WebSocketRegistryListener")) {
            ((ApplicationListener<ApplicationEvent>) registry).onApplicationEvent(event);
        }
    }
}
