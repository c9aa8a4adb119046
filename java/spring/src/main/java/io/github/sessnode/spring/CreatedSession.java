package io.github.sessnode.spring;

import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.util.Enumeration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The session that {@code sessionCreated} gets and may keep. In Tomcat that call precedes the first request's changes, but here it follows
 * them, so during the call a write only fills in what no request has set. Once the session has ended or has another id, later writes
 * throw, and reads give the last known state.
 */
final class CreatedSession implements HttpSession {
    private final SessnodeSessionRepository repository;
    private final HttpSession delivered;
    private final Set<String> namesOfListeners = new HashSet<>();
    /** The copy that loads and saves for each call. It is null until it is needed. */
    private final AtomicReference<HttpSession> kept = new AtomicReference<>();
    private volatile Thread announcer;

    CreatedSession(SessnodeSessionRepository repository, HttpSession delivered) {
        this.repository = repository;
        this.delivered = delivered;
    }

    void announceTo(List<HttpSessionListener> listeners) {
        announcer = Thread.currentThread();
        try {
            listeners.forEach(listener -> listener.sessionCreated(new HttpSessionEvent(this)));
        } finally {
            announcer = null;
        }
    }

    @Override
    public String getId() {
        return delivered.getId();
    }

    @Override
    public long getCreationTime() {
        return delivered.getCreationTime();
    }

    @Override
    public ServletContext getServletContext() {
        return delivered.getServletContext();
    }

    @Override
    public boolean isNew() {
        return delivered.isNew();
    }

    @Override
    public long getLastAccessedTime() {
        return newest().getLastAccessedTime();
    }

    @Override
    public int getMaxInactiveInterval() {
        return newest().getMaxInactiveInterval();
    }

    @Override
    public Object getAttribute(String name) {
        return newest().getAttribute(name);
    }

    @Override
    public Enumeration<String> getAttributeNames() {
        return newest().getAttributeNames();
    }

    @Override
    public void setAttribute(String name, Object value) {
        if (mayWrite(name)) {
            newest().setAttribute(name, value);
        }
    }

    @Override
    public void removeAttribute(String name) {
        if (mayWrite(name)) {
            newest().removeAttribute(name);
        }
    }

    /** To a listener, zero means that there is no timeout. Spring Session would end the session at once. */
    @Override
    public void setMaxInactiveInterval(int seconds) {
        checkLive();
        if (!isAnnouncing() || delivered.getMaxInactiveInterval() == Math.max(-1, repository.timeout().toSeconds())) {
            newest().setMaxInactiveInterval(seconds > 0 ? seconds : -1);
        }
    }

    @Override
    public void invalidate() {
        checkLive();
        repository.deleteById(getId());
        newest().invalidate();
    }

    private boolean mayWrite(String name) {
        checkLive();
        return !isAnnouncing() || namesOfListeners.contains(name) || getAttribute(name) == null && namesOfListeners.add(name);
    }

    private void checkLive() {
        if (!isAnnouncing() && repository.findById(getId()) == null) {
            throw new IllegalStateException(Keeper.ENDED);
        }
    }

    private boolean isAnnouncing() {
        return announcer == Thread.currentThread();
    }

    private HttpSession newest() {
        if (kept.get() == null) {
            SessnodeSession copy = repository.keep(getId());
            kept.compareAndSet(null, copy == null ? delivered : repository.views.of(copy));
        }
        return kept.get();
    }
}
