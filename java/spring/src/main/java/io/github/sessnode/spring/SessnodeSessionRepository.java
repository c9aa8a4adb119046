package io.github.sessnode.spring;

import io.github.sessnode.Attribute;
import io.github.sessnode.Commit;
import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.internal.attributes.Attributes;
import io.github.sessnode.internal.attributes.Serializer;
import io.github.sessnode.internal.attributes.Unreadable;
import io.github.sessnode.internal.codec.Ids;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.session.FindByIndexNameSessionRepository;

/**
 * Spring Session's repository on a sessnode cluster, with the index by principal. {@link SessnodeAutoConfiguration} creates it. Its
 * methods throw {@link io.github.sessnode.UnavailableException} if the cluster does not answer.
 */
public final class SessnodeSessionRepository implements FindByIndexNameSessionRepository<SessnodeSession> {
    private static final Log LOG = LogFactory.getLog(SessnodeSessionRepository.class);
    private static final int WARNINGS_MAX = 1000;

    private final SessnodeClient client;
    private final Serializer serializer;
    private final Duration timeout;
    private final Saver saver;
    private final Renewals renewals = new Renewals();
    private final ThreadLocal<RequestScope> scopes = new ThreadLocal<>();
    /** The unreadable attributes that have had their warning. */
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    SessnodeSessionRepository(SessnodeClient client, Serializer serializer, Duration timeout) {
        this.client = client;
        this.serializer = serializer;
        this.timeout = timeout;
        this.saver = new Saver(client);
    }

    @Override
    public SessnodeSession createSession() {
        RequestScope scope = scopes.get();
        SessnodeSession session = SessnodeSession.create(newAttributes(), timeout, renewals);
        if (scope != null) {
            scope.add(session);
        }
        return session;
    }

    /** Commits what has changed, if anything has. If the session has ended meanwhile, it stays ended and the changes are dropped. */
    @Override
    public void save(SessnodeSession session) {
        RequestScope scope = scopes.get();
        if (scope == null || !scope.owns(session)) {
            saver.save(session);
            return;
        }
        try {
            scope.guard(() -> saver.save(session));
        } catch (RuntimeException e) {
            if (!SessnodeFilter.isOutage(e)) {
                session.end(); // the request has failed, and its error page must not fail for the same reason
            }
            throw e;
        }
    }

    /**
     * Returns a session, or null. For the current request's own session this counts as an access, and gives the request's copy. Other
     * sessions are not extended.
     */
    @Override
    public SessnodeSession findById(String id) {
        if (!SessnodeClient.isId(id)) {
            return null;
        }
        RequestScope scope = scopes.get();
        return scope != null && scope.carries(id) ? scope.find(id, () -> read(id, true)) : read(id, false);
    }

    /** Logs a session out for good: no request in flight can bring it back. */
    @Override
    public void deleteById(String id) {
        RequestScope scope = scopes.get();
        SessnodeSession own = scope == null ? null : scope.own(id);
        if (own != null) {
            scope.guard(() -> saver.destroy(own));
        } else if (SessnodeClient.isId(id)) {
            String former = renewals.formerId(id);
            if (former != null) {
                client.commit(Commit.destroy(former));
            }
            client.commit(Commit.destroy(id));
        }
    }

    /** Returns a user's sessions by id, without extending them. The principal is the only index. */
    @Override
    public Map<String, SessnodeSession> findByIndexNameAndIndexValue(String indexName, String indexValue) {
        Map<String, SessnodeSession> sessions = new LinkedHashMap<>();
        if (!PRINCIPAL_NAME_INDEX_NAME.equals(indexName) || indexValue == null || indexValue.isEmpty()) {
            return sessions;
        }
        String principal = Principals.indexed(indexValue);
        for (String id : client.sessionsOf(principal)) {
            SessnodeSession session = SessnodeClient.isId(id) ? read(id, false) : null;
            Attribute owner = session == null ? null : session.state().stored().attribute(SessnodeClient.PRINCIPAL);
            if (owner != null && Arrays.equals(owner.value(), principal.getBytes(StandardCharsets.UTF_8))) { // it may have changed since
                sessions.put(id, session);
            }
        }
        return sessions;
    }

    /** Sets the scope of this thread's request, or with null removes it. It returns the scope before. */
    RequestScope enter(RequestScope scope) {
        RequestScope before = scopes.get();
        if (scope == null) {
            scopes.remove();
        } else {
            scopes.set(scope);
        }
        return before;
    }

    Attributes newAttributes() {
        return new Attributes(serializer, Unreadable.SKIP, this::reportUnreadable);
    }

    Duration timeout() {
        return timeout;
    }

    private SessnodeSession read(String id, boolean access) {
        try {
            return SessnodeSession.loaded(access ? client.load(id) : client.peek(id), newAttributes(), access, renewals);
        } catch (SessionEndedException e) {
            return null;
        }
    }

    private void reportUnreadable(String name, IOException cause) {
        String message = Ids.printable("Session attribute \"" + name + "\" cannot be deserialized, and reads as null: " + cause);
        if (warned.size() < WARNINGS_MAX && warned.add(name)) {
            LOG.warn(message);
        } else {
            LOG.debug(message);
        }
    }
}
