package io.github.sessnode.tomcat;

import io.github.sessnode.Attribute;
import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessionVersion;
import io.github.sessnode.SessnodeException;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.catalina.Session;

/** The sessions that this server has used lately. A copy saves the transfer and deserialization of what has not changed. */
final class Copies {
    /** How long a copy is kept if its session has no idle timeout. */
    private static final int UNUSED_SECONDS_DEFAULT = 1_800;

    private final Store store;
    private final byte[] contextName;
    /** The manager's own map, by cookie id, so that JMX and the manager application find the copies. */
    private final Map<String, Session> sessions;
    /**
     * The evicted copies that a job may have kept. Requests must get the same object again, or its monitor would not exclude them. Each key
     * is the copy's own id, so an entry goes with its copy.
     */
    private final Map<String, WeakReference<SessnodeSession>> evicted = Collections.synchronizedMap(new WeakHashMap<>());
    private final AtomicBoolean trimming = new AtomicBoolean();

    private record Candidate(SessnodeSession session, boolean watched, long unusedNanos) {
    }

    Copies(Store store, Map<String, Session> sessions) {
        this.store = store;
        this.sessions = sessions;
        contextName = store.settings.contextName.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the copy of a session without asking the cluster, or null. */
    SessnodeSession get(String storedId) {
        String cookieId = store.ids.cookie(storedId);
        return sessions.get(cookieId) instanceof SessnodeSession copy ? copy : readmit(cookieId);
    }

    /** Returns the session as its primary has it, or null if this context has no such session. */
    SessnodeSession load(String storedId, boolean isAccess) {
        SessnodeSession copy = get(storedId);
        SessionVersion held = copy == null ? null : copy.stored.version();
        if (copy != null && (held == null || !held.id().equals(storedId))) {
            return copy; // a request on this server is about to store it
        }
        SessionVersion version;
        try {
            if (held == null) {
                version = isAccess ? store.client.load(storedId) : store.client.peek(storedId);
            } else {
                version = isAccess ? store.client.load(held) : store.client.peek(held);
            }
            version = enforceAge(version);
        } catch (SessionEndedException e) {
            ended(storedId, e);
            return null;
        }
        if (copy != null && copy.stored.isAbandoned()) { // A parallel request has failed during the load.
            copy.ending.drop();
        } else if (version == held) {
            copy.stored.attributes.unchanged(version);
            return copy;
        }
        if (held != null && version.stamp().compareTo(held.stamp()) < 0) {
            drop(storedId, Ending::drop); // the cluster has lost commits, or this is the other side of a partition
        }
        return apply(version);
    }

    /** Returns a version that was loaded or a newer one, unless it is a session of this context that has reached the maximum age. */
    SessionVersion enforceAge(SessionVersion version) {
        return store.maximumAge.isSet() && isOwn(version) ? store.maximumAge.enforce(version) : version;
    }

    /** Brings the copy up to a version that was loaded. It returns null for a session of another context. */
    SessnodeSession apply(SessionVersion version) {
        if (!isOwn(version)) {
            return null;
        }
        SessnodeSession copy = get(version.id());
        if (copy == null) {
            SessnodeSession fresh = new SessnodeSession(store, version.id());
            fresh.loaded(version);
            copy = (SessnodeSession) sessions.putIfAbsent(fresh.getIdInternal(), fresh);
            if (copy == null) {
                added(fresh);
                return fresh;
            }
        }
        copy.loaded(version);
        return copy;
    }

    /**
     * Brings copies up to date for a monitoring tool, and returns those whose sessions still exist. This extends no session. After a
     * failure the remaining copies count as live, because each of them could take the whole timeout.
     */
    List<Session> refresh(List<Session> copies) {
        Set<Session> live = new LinkedHashSet<>(copies);
        try {
            for (Session copy : copies) {
                if (!((SessnodeSession) copy).outside.reload(false)) {
                    live.remove(copy);
                }
            }
        } catch (SessnodeException e) {
            store.warnOnce("while the cluster does not answer, monitoring tools may show sessions that have ended", null);
        }
        return List.copyOf(live);
    }

    /** Reports whether a value of {@link StoredSession#CONTEXT} names this context. */
    boolean isOwner(byte[] name) {
        return Arrays.equals(name, contextName);
    }

    /** Drops the copy of a session that the cluster no longer has. */
    void ended(String storedId, SessionEndedException end) {
        drop(storedId, ending -> ending.ended(end));
    }

    private boolean isOwn(SessionVersion version) {
        Attribute owner = version.attribute(StoredSession.CONTEXT);
        return owner != null && isOwner(owner.value());
    }

    private void drop(String storedId, Consumer<Ending> way) {
        SessnodeSession copy = get(storedId);
        if (copy != null && copy.stored.version() != null) {
            way.accept(copy.ending);
        }
    }

    /** Keeps the limit after a copy was added. It frees a tenth at a time, so that the copies are seldom sorted. */
    void added(SessnodeSession newest) {
        int max = store.settings.maxCopies;
        if (sessions.size() > max && trimming.compareAndSet(false, true)) {
            try {
                List<Candidate> candidates = unused();
                candidates.removeIf(candidate -> candidate.session() == newest);
                candidates.sort(Comparator.comparing(Candidate::watched).thenComparingLong(candidate -> -candidate.unusedNanos()));
                for (Candidate candidate : candidates) {
                    if (sessions.size() <= (candidate.watched() ? max : max - max / 10)) {
                        break;
                    }
                    evict(candidate);
                }
            } finally {
                trimming.set(false);
            }
        }
        store.manager.countActive();
    }

    /** Evicts the copies that this server has not used for their idle timeout. Their sessions may live on. */
    void evictUnused() {
        for (Candidate candidate : unused()) {
            int idleSeconds = candidate.session().getMaxInactiveInterval();
            if (!candidate.watched()
                    && candidate.unusedNanos() > TimeUnit.SECONDS.toNanos(idleSeconds > 0 ? idleSeconds : UNUSED_SECONDS_DEFAULT)) {
                evict(candidate);
            }
        }
    }

    /** Forgets all copies, and ends no session. */
    void clear() {
        sessions.values().forEach(session -> ((SessnodeSession) session).ending.forget());
        sessions.clear();
    }

    /** Takes an evicted copy back, or returns null if none is left. */
    private SessnodeSession readmit(String cookieId) {
        WeakReference<SessnodeSession> reference = evicted.get(cookieId);
        SessnodeSession copy = reference == null ? null : reference.get();
        if (copy == null || !copy.isUsableAs(cookieId)) {
            return null;
        }
        if (sessions.putIfAbsent(cookieId, copy) instanceof SessnodeSession other) {
            return other;
        }
        if (!copy.isUsableAs(cookieId)) { // It was dropped meanwhile.
            sessions.remove(cookieId, copy);
            return null;
        }
        added(copy);
        return copy;
    }

    private List<Candidate> unused() {
        long now = System.nanoTime();
        List<Candidate> candidates = new ArrayList<>();
        for (Session session : sessions.values()) {
            if (session instanceof SessnodeSession copy && !copy.usage.isInUse()) {
                candidates.add(new Candidate(copy, copy.ending.isWatched(), now - copy.usage.usedNanos()));
            }
        }
        return candidates;
    }

    private void evict(Candidate candidate) {
        SessnodeSession copy = candidate.session();
        if (copy.usage.isInUse()) {
            return;
        }
        evicted.remove(copy.getIdInternal()); // The map would keep the key of an earlier copy.
        evicted.put(copy.getIdInternal(), new WeakReference<>(copy));
        store.manager.remove(copy);
        if (candidate.watched()) {
            store.warnOnce("more than maxCopies sessions have WebSockets or local attributes, which are now closed and unbound", null);
            copy.ending.dropInBackground(); // nothing would close them at the logout
        }
    }
}
