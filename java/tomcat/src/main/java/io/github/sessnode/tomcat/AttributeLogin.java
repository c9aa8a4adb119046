package io.github.sessnode.tomcat;

import io.github.sessnode.Attribute;
import io.github.sessnode.Commit;
import io.github.sessnode.Committed;
import io.github.sessnode.ConflictException;
import io.github.sessnode.LimitException;
import io.github.sessnode.LoginRefusedException;
import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessionVersion;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.UserLimit;
import io.github.sessnode.internal.attributes.Changes;
import io.github.sessnode.internal.attributes.Names;
import io.github.sessnode.internal.attributes.Snapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Makes a session's user follow the attribute that userAttribute names. The user travels in the same commit as the value from which it
 * was read, so no logout or limit can come between the two, and a change in place counts too. A login through a realm takes precedence.
 */
final class AttributeLogin {
    private static final int ADOPT_ATTEMPTS = 4;
    /**
     * A commit that sets this attribute waits for the nodes' disks, as every logout does. The value stays empty, because with a name the
     * nodes would also announce the end of the session, and its listeners would run.
     */
    private static final String LAST_USER = "sessnode:last-user";

    private final Store store;
    private final StoredSession session;
    private final String attribute; // This is null without userAttribute.
    /** The stored value in which {@link #adopt} has last found no user, or null. */
    private volatile byte[] nameless;

    /**
     * What a commit does to the session's user.
     *
     * @param user null for a logout
     * @param continuedId the session's id if it had this user before, and otherwise null; the commit fails if that login has ended
     * @param endsLogin whether the session has had another user
     */
    record Edit(byte[] user, String continuedId, boolean endsLogin) {
        boolean isLogin() {
            return user != null && continuedId == null;
        }

        void addTo(Commit commit) {
            if (endsLogin) {
                commit.set(LAST_USER, new byte[0]);
            }
            if (user == null) {
                commit.remove(SessnodeClient.PRINCIPAL);
            } else {
                commit.set(SessnodeClient.PRINCIPAL, user).continuing(continuedId);
            }
        }
    }

    AttributeLogin(Store store, StoredSession session) {
        this.store = store;
        this.session = session;
        attribute = store.settings.userAttribute;
    }

    /** Returns the name in each value that a commit may store. This runs the application's code, so it precedes the commit's turn. */
    Map<Object, String> namesIn(Snapshot snapshot) {
        if (attribute == null) {
            return Map.of();
        }
        Map<Object, String> names = new IdentityHashMap<>(2);
        snapshot.objects(attribute).forEach(value -> names.put(value, read(() -> value)));
        return names;
    }

    /** Returns null if the changes leave the user alone. The known version is null for a new session. */
    Edit editOf(Changes changes, Map<Object, String> names, SessionVersion known) {
        if (attribute == null || session.attributes.getReserved(Login.PRINCIPAL) != null) {
            return null;
        }
        String name = changes.removes(attribute) ? UserNames.NOBODY : names.get(changes.object(attribute));
        if (name == null) {
            return null;
        }
        byte[] before = known == null ? null : valueOf(known, SessnodeClient.PRINCIPAL);
        if (name.equals(UserNames.NOBODY)) {
            return new Edit(null, null, before != null);
        }
        byte[] user = name.getBytes(StandardCharsets.UTF_8);
        if (known == null) {
            return new Edit(user, null, false);
        }
        boolean hasUser = Arrays.equals(before, user);
        // Parallel requests share the known version, so it may already show a logout that this request must not undo.
        RequestScope scope = CurrentRequest.scope();
        boolean cameWithUser = scope != null && scope.origin.isKeptLogin(session, name);
        return new Edit(user, hasUser || cameWithUser ? known.id() : null, before != null && !hasUser);
    }

    /** Sends a commit together with an edit. */
    Committed send(Edit edit, Commit commit, Function<Commit, Committed> sender) {
        edit.addTo(commit);
        Committed committed = sender.apply(commit);
        session.attributes.confirmReserved(SessnodeClient.PRINCIPAL, edit.user(), committed.stamp());
        RequestScope scope = CurrentRequest.scope();
        if (scope != null && edit.continuedId() == null) {
            scope.origin.giveUp(session);
        }
        return committed;
    }

    /**
     * Names the user of a session that has the attribute but no user, because it is older than the setting or its realm's login has
     * ended. That is no login, so it meets no limit and keeps the session's age. After too many conflicts, the next request tries again.
     *
     * @throws LoginRefusedException if the user is blocked; the session then ends, as the logout with that block intended
     */
    void adopt() {
        for (int attempt = 0; attempt < ADOPT_ATTEMPTS && attribute != null; attempt++) {
            SessionVersion known = session.version();
            if (known == null || session.endsHere() || unnamedUserOf(known) == null) {
                return;
            }
            try {
                adoptIn(store.client.peek(known));
                session.reload(false);
                return;
            } catch (ConflictException e) {
                continue; // A parallel commit came first.
            } catch (SessionEndedException e) {
                return; // No logout needs to find the session any more.
            }
        }
    }

    private void adoptIn(SessionVersion newest) {
        String name = unnamedUserOf(newest);
        if (name == null) {
            return;
        }
        try {
            store.client.commit(Commit.update(newest).set(SessnodeClient.PRINCIPAL, name.getBytes(StandardCharsets.UTF_8))
                    .userLimit(UserLimit.NONE).peek(true).ifStamp(newest.stamp()));
        } catch (LoginRefusedException blocked) {
            store.client.commit(Commit.destroy(newest.id()));
            throw blocked;
        } catch (LimitException full) {
            store.userWarnings.unusable("the session or the cluster has no room for the user's name"); // Requests can still read it.
        }
    }

    /** Returns the name in the stored attribute of a session without a user, and otherwise null. */
    private String unnamedUserOf(SessionVersion version) {
        byte[] value = version.attribute(SessnodeClient.PRINCIPAL) == null ? valueOf(version, Names.stored(attribute)) : null;
        if (value == null || Arrays.equals(value, nameless)) {
            return null;
        }
        String name = read(() -> deserialize(value));
        if (name == null || name.equals(UserNames.NOBODY)) {
            nameless = value;
            return null;
        }
        return name;
    }

    /** Returns the name in a value, or null after a warning. */
    private String read(Supplier<Object> value) {
        try {
            return store.askApplication(() -> store.settings.userNames.of(value.get()));
        } catch (RuntimeException | LinkageError e) {
            store.userWarnings.unusable(e instanceof IllegalArgumentException ? e.getMessage() : e.toString());
            return null;
        }
    }

    private Object deserialize(byte[] value) {
        try {
            return store.serializer.deserialize(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] valueOf(SessionVersion version, String storedName) {
        Attribute stored = version.attribute(storedName);
        return stored == null ? null : stored.value();
    }
}
