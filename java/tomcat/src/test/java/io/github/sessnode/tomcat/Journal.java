package io.github.sessnode.tomcat;

import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionAttributeListener;
import jakarta.servlet.http.HttpSessionBindingEvent;
import jakarta.servlet.http.HttpSessionBindingListener;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionIdListener;
import jakarta.servlet.http.HttpSessionListener;
import java.io.Serializable;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the calls of listeners on all servers, by session. */
final class Journal implements HttpSessionListener, HttpSessionAttributeListener, HttpSessionIdListener {
    private static final Map<String, List<String>> CALLS = new ConcurrentHashMap<>();

    /** A value that records when it is bound and unbound. */
    record Bound(String label) implements HttpSessionBindingListener, Serializable {
        @Override
        public void valueBound(HttpSessionBindingEvent event) {
            add(event.getSession(), "bound " + label);
        }

        @Override
        public void valueUnbound(HttpSessionBindingEvent event) {
            add(event.getSession(), "unbound " + label);
        }

        @Override
        public String toString() {
            return label;
        }
    }

    static void add(HttpSession session, String call) {
        calls(session.getId()).add(call);
    }

    static List<String> of(Visitor visitor) {
        return List.copyOf(calls(visitor.cookie));
    }

    static List<String> ends(Visitor visitor) {
        return of(visitor).stream().filter(call -> call.startsWith("destroyed")).toList();
    }

    @Override
    public void sessionCreated(HttpSessionEvent event) {
        add(event.getSession(), "created");
    }

    @Override
    public void sessionDestroyed(HttpSessionEvent event) {
        HttpSession session = event.getSession();
        Map<String, Object> contents = new TreeMap<>();
        Collections.list(session.getAttributeNames()).forEach(name -> contents.put(name, session.getAttribute(name)));
        boolean bound = Thread.currentThread().getContextClassLoader() == session.getServletContext().getClassLoader();
        add(session, "destroyed " + contents + (bound ? "" : " with another class loader"));
    }

    @Override
    public void sessionIdChanged(HttpSessionEvent event, String oldId) {
        CALLS.put(key(event.getSession().getId()), calls(oldId));
        add(event.getSession(), oldId.equals(event.getSession().getId()) ? "same id" : "new id");
    }

    @Override
    public void attributeAdded(HttpSessionBindingEvent event) {
        add(event.getSession(), "added " + event.getName());
    }

    @Override
    public void attributeReplaced(HttpSessionBindingEvent event) {
        add(event.getSession(), "replaced " + event.getName() + " " + event.getValue());
    }

    @Override
    public void attributeRemoved(HttpSessionBindingEvent event) {
        add(event.getSession(), "removed " + event.getName() + " " + event.getValue());
    }

    private static List<String> calls(String id) {
        return CALLS.computeIfAbsent(key(id), key -> new CopyOnWriteArrayList<>());
    }

    private static String key(String id) {
        return id.split("\\.")[0];
    }
}
