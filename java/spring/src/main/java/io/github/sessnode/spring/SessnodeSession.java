package io.github.sessnode.spring;

import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessionVersion;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.UserLimit;
import io.github.sessnode.internal.attributes.Attributes;
import io.github.sessnode.internal.attributes.Labels;
import io.github.sessnode.internal.web.Times;
import jakarta.servlet.http.HttpSession;
import java.io.Serializable;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Set;
import org.springframework.session.Session;

/**
 * One copy of a session. Its changes, also those to its attributes' objects, reach the cluster when the repository saves it. If the copy
 * of a request is used outside that request, each call reads the newest version, and each change is saved at once.
 */
public final class SessnodeSession implements Session {
    /** Has the creation time in decimal milliseconds since 1970. The cluster's own starts again with each new id. */
    static final String CREATED = "sessnode:spring:created";
    static final Duration NEVER = Duration.ofSeconds(-1);

    private final Attributes attributes;
    private final Instant created;
    /** Whether the load that made this copy has counted as the access of its request. */
    private final boolean accessCounted;
    private volatile Keeper keeper; // Only the copy of a request or a listener has a keeper.
    private volatile HttpSession view;

    // The monitor guards these fields.
    private String id;
    /** The last version that was loaded or saved; null if the session is not in the cluster yet. */
    private SessionVersion stored;
    private Duration timeout;
    private Instant accessed;
    /** How far in the past the last access was when it was set. */
    private Duration idleWhenSet = Duration.ZERO;
    private boolean accessDue;
    /** Whether a commit went unanswered, so that the session may be stored under {@link #id} already. */
    private boolean unsure;
    private boolean ended;
    /** Whether this copy's request has ended the session itself, by a logout of its user or device. */
    private boolean loggedOutByRequest;
    /** Why a save could not store its changes, if the reason is that the session had ended; otherwise null. */
    private SessionEndedException lost;
    /** The limit for the login that is not saved yet; null means that of the application. */
    private UserLimit limit;
    private Renewals renewals; // null in an event's session

    private SessnodeSession(String id, Attributes attributes, Instant born, Instant accessed, Duration timeout, boolean accessCounted) {
        this.id = id;
        this.attributes = attributes;
        this.created = Instant.ofEpochMilli(Times.decode(attributes.getReserved(CREATED), born.toEpochMilli()));
        this.accessed = accessed;
        this.timeout = timeout;
        this.accessCounted = accessCounted;
    }

    static SessnodeSession create(Attributes empty, Duration timeout, Renewals renewals) {
        Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        empty.setReserved(CREATED, Times.encode(now.toEpochMilli()));
        var session = new SessnodeSession(SessnodeClient.newId(), empty, now, now, timeout, false);
        session.renewals = renewals;
        return session;
    }

    static SessnodeSession loaded(SessionVersion version, Attributes empty, boolean accessCounted, Renewals renewals) {
        empty.loaded(version);
        Duration timeout = timeoutOf(version);
        var session = new SessnodeSession(version.id(), empty, version.created(), version.lastAccessed(), timeout, accessCounted);
        session.stored = version;
        session.renewals = renewals;
        return session;
    }

    /** Returns a session that exists only in an event. Saving it has no effect. */
    static SessnodeSession ended(String id, Attributes contents, Instant born, Instant accessed, Duration timeout) {
        var session = new SessnodeSession(id, contents, born, accessed, timeout, false);
        session.ended = true;
        return session;
    }

    @Override
    public synchronized String getId() {
        return id;
    }

    /** Returns a new id in the same slot. The next save moves the session to it, and ends the old id. */
    @Override
    public synchronized String changeSessionId() {
        id = SessnodeClient.newIdFor(id);
        if (stored != null) {
            renewals.add(id, stored.id());
        }
        return id;
    }

    /** Returns an attribute, or null if there is none or it cannot be deserialized. */
    @Override
    @SuppressWarnings("unchecked")
    public <T> T getAttribute(String name) {
        boolean kept = refreshIfKept();
        if (SessnodeSessionRepository.LABEL.equals(name)) {
            byte[] label = attributes.getReserved(Labels.ATTRIBUTE);
            return label == null ? null : (T) new String(label, StandardCharsets.UTF_8);
        }
        return name == null ? null : (T) (kept ? attributes.get(null, name) : attributes.get(name));
    }

    @Override
    public Set<String> getAttributeNames() {
        refreshIfKept();
        return attributes.names();
    }

    /**
     * Sets an attribute, or with null removes it.
     *
     * @throws IllegalArgumentException if the value is not {@link Serializable}
     */
    @Override
    public void setAttribute(String name, Object value) {
        if (SessnodeSessionRepository.USER_LIMIT.equals(name)) {
            synchronized (this) {
                limit = (UserLimit) value;
            }
            return;
        }
        if (value != null && !(value instanceof Serializable)) {
            throw new IllegalArgumentException("session attribute \"" + name + "\" is a " + value.getClass().getName()
                    + ", which must implement java.io.Serializable");
        }
        Objects.requireNonNull(name, "name");
        boolean kept = refreshIfKept();
        if (SessnodeSessionRepository.LABEL.equals(name)) {
            attributes.setReserved(Labels.ATTRIBUTE, Labels.encode((String) value));
        } else if (kept) {
            attributes.set(null, name, value);
        } else {
            attributes.set(name, value);
        }
        if (kept) {
            keeper.save(this);
        }
    }

    @Override
    public void removeAttribute(String name) {
        if (name != null) {
            setAttribute(name, null);
        }
    }

    @Override
    public Instant getCreationTime() {
        refreshIfKept();
        return created;
    }

    /** Makes the next save count as an access, at the cluster's time. A time that is beyond the timeout makes it end the session. */
    @Override
    public synchronized void setLastAccessedTime(Instant time) {
        idleWhenSet = Duration.between(time, Instant.now());
        accessed = time;
        accessDue = !accessCounted;
    }

    @Override
    public Instant getLastAccessedTime() {
        if (isKept()) {
            keeper.refresh(this, true);
        }
        synchronized (this) {
            return accessed;
        }
    }

    /** Sets the idle timeout. Negative means never; with zero, as elsewhere in Spring Session, the next save ends the session. */
    @Override
    public void setMaxInactiveInterval(Duration interval) {
        boolean kept = refreshIfKept();
        synchronized (this) {
            timeout = Objects.requireNonNull(interval, "interval");
        }
        if (kept) {
            keeper.save(this);
        }
    }

    @Override
    public synchronized Duration getMaxInactiveInterval() {
        return timeout;
    }

    /** Judges by this copy alone. The cluster decides when the session ends, and knows of later accesses. */
    @Override
    public synchronized boolean isExpired() {
        return !timeout.isNegative() && Duration.between(accessed, Instant.now()).compareTo(timeout) >= 0;
    }

    Attributes attributes() {
        return attributes;
    }

    synchronized UserLimit limit() {
        return limit;
    }

    synchronized State state() {
        boolean expired = timeout.isZero() || !timeout.isNegative() && idleWhenSet.compareTo(timeout) >= 0;
        return new State(id, stored, timeout, accessDue, unsure, expired, ended);
    }

    synchronized void saved(SessionVersion version) {
        stored = version;
        accessDue = false;
        unsure = false;
    }

    /** Returns the keeper, or null unless this is the copy of a request or a listener. */
    Keeper keeper() {
        return keeper;
    }

    /** Returns the HttpSession as which the application knows this copy, or null. */
    HttpSession view() {
        return view;
    }

    void shownAs(HttpSession session) {
        view = session;
        attributes.guardedBy(session);
    }

    void keptBy(Keeper ofRequest) {
        keeper = ofRequest;
    }

    /** Applies a version that was just read. Changes that are not saved yet stay. */
    synchronized void refreshed(SessionVersion version) {
        if (version == stored) {
            attributes.unchanged(version);
        } else if (version.id().equals(stored.id()) && version.stamp().compareTo(stored.stamp()) >= 0) {
            attributes.loaded(version);
            if (!version.idleTimeout().equals(stored.idleTimeout())) {
                timeout = timeoutOf(version);
            }
            stored = version;
            accessed = version.lastAccessed().isAfter(accessed) ? version.lastAccessed() : accessed;
        }
    }

    synchronized void unanswered() {
        unsure = true;
    }

    /** Makes later saves do nothing. An id that was not saved is taken back, so that Spring Session sends no cookie with it. */
    synchronized void end() {
        ended = true;
        if (stored != null) {
            id = stored.id();
        }
    }

    synchronized void loggedOutByRequest() {
        loggedOutByRequest = true;
    }

    /**
     * Ends this copy, because the session has ended before its changes were stored. After the request's own logout they just end with the
     * session, unless they include a new id, which means a login.
     *
     * @return whether the changes have ended with the request's own logout
     */
    synchronized boolean endedBeforeSave(SessionEndedException cause) {
        boolean isIntended = loggedOutByRequest && id.equals(stored.id());
        if (!isIntended) {
            lost = cause;
        }
        end();
        return isIntended;
    }

    /** Returns why changes were lost to the end of the session, or null if none were. */
    synchronized SessionEndedException lost() {
        return lost;
    }

    private static Duration timeoutOf(SessionVersion version) {
        return version.idleTimeout().isZero() ? NEVER : version.idleTimeout();
    }

    /** Reports whether the caller is outside this copy's request, and if so reads the newest version. */
    boolean refreshIfKept() {
        boolean kept = isKept();
        if (kept) {
            keeper.refresh(this, false);
        }
        return kept;
    }

    private boolean isKept() {
        return keeper != null && keeper.isCallerOutside();
    }

    /**
     * What a save needs besides the attributes.
     *
     * @param expired whether the application has expired the session, by its timeout or last access
     */
    record State(String id, SessionVersion stored, Duration timeout, boolean accessDue, boolean unsure, boolean expired, boolean ended) {
        boolean isInCluster() {
            return !ended && isStoredAs(id);
        }

        boolean isStoredAs(String other) {
            return stored != null && stored.id().equals(other);
        }
    }
}
