package io.github.sessnode.spring;

import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.context.event.EventListener;
import org.springframework.session.events.AbstractSessionEvent;

/** Listens in both of Spring's ways, and notes what all servers of this JVM have heard. */
class Heard implements HttpSessionListener {
    /** The sessions whose next event fails. */
    static final Set<String> FAILING = ConcurrentHashMap.newKeySet();

    private static final Map<String, List<String>> BY_SESSION = new ConcurrentHashMap<>();

    /** Waits for a number of notes about a session, and returns all that there are, sorted. */
    static List<String> await(String id, int count) {
        Await.until(count + " events", () -> notes(id).size() >= count);
        return notes(id).stream().sorted().toList();
    }

    @EventListener
    void on(AbstractSessionEvent event) {
        if (FAILING.remove(event.getSessionId())) {
            throw new IllegalStateException("the test asked for this failure");
        }
        notes(event.getSessionId()).add(event.getClass().getSimpleName() + " " + event.getSession().getAttribute("cart"));
    }

    @Override
    public void sessionDestroyed(HttpSessionEvent event) {
        notes(event.getSession().getId()).add("sessionDestroyed " + event.getSession().getAttribute("cart"));
    }

    private static List<String> notes(String id) {
        return BY_SESSION.computeIfAbsent(id, key -> new CopyOnWriteArrayList<>());
    }
}
