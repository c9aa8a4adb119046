package io.github.sessnode.spring;

import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * The session that {@code sessionCreated} gets and may keep. In Tomcat that call precedes the first request's changes, but here it follows
 * them, so the listeners write to a draft, which only fills in what no request has set. Once the session has ended or has another id, it
 * refuses writes and shows no attributes. Reads do not throw, because no event tells a listener to forget a session after its login.
 */
final class CreatedSession implements HttpSession {
    private final SessnodeSessionRepository repository;
    private final HttpSession delivered;
    /** The copy that loads and saves for each call. It is null until it is needed. */
    private final AtomicReference<HttpSession> kept = new AtomicReference<>();
    private volatile Thread announcer;
    private SessnodeSession draft; // Only the announcer uses this.

    CreatedSession(SessnodeSessionRepository repository, HttpSession delivered) {
        this.repository = repository;
        this.delivered = delivered;
    }

    void announceTo(List<HttpSessionListener> listeners) {
        announcer = Thread.currentThread();
        try {
            listeners.forEach(listener -> listener.sessionCreated(new HttpSessionEvent(this)));
            if (draft != null) {
                repository.defaults.save(draft);
            }
        } finally {
            announcer = null;
            draft = null;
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
        return read(HttpSession::getLastAccessedTime, delivered.getLastAccessedTime());
    }

    @Override
    public int getMaxInactiveInterval() {
        return read(HttpSession::getMaxInactiveInterval, delivered.getMaxInactiveInterval());
    }

    @Override
    public Object getAttribute(String name) {
        return read(session -> session.getAttribute(name), null);
    }

    @Override
    public Enumeration<String> getAttributeNames() {
        return read(HttpSession::getAttributeNames, Collections.emptyEnumeration());
    }

    @Override
    public void setAttribute(String name, Object value) {
        written().setAttribute(name, value);
    }

    @Override
    public void removeAttribute(String name) {
        current().removeAttribute(name);
    }

    /** To a listener, zero means that there is no timeout. Spring Session would end the session at once. */
    @Override
    public void setMaxInactiveInterval(int seconds) {
        written().setMaxInactiveInterval(seconds > 0 ? seconds : -1);
    }

    @Override
    public void invalidate() {
        current().getCreationTime(); // This throws if the session has ended, or lives on under another id.
        repository.deleteById(getId());
    }

    private <T> T read(Function<HttpSession, T> getter, T afterEnd) {
        try {
            return getter.apply(current());
        } catch (IllegalStateException ended) {
            return afterEnd;
        }
    }

    private HttpSession written() {
        HttpSession session = current();
        if (session == delivered) {
            repository.defaults.reportLate();
        }
        return session;
    }

    private HttpSession current() {
        if (announcer == Thread.currentThread()) {
            draft = draft == null ? repository.findById(getId()) : draft;
            return draft == null ? delivered : repository.views.of(draft);
        }
        if (kept.get() == null) {
            kept.compareAndSet(null, repository.views.of(repository.keep(getId())));
        }
        return kept.get();
    }
}
