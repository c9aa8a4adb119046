package io.github.sessnode.tomcat;

import io.github.sessnode.internal.codec.UserName;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Arrays;
import org.apache.catalina.connector.Request;

/** Knows the session whose login a request came with, by its cookie or by single sign-on. A login that continues it ends with it. */
final class LoginOrigin {
    private final Store store;
    private volatile StoredSession session; // This is null if the request came without a login.
    private volatile byte[] user;
    private volatile boolean isGivenUp;

    LoginOrigin(Store store) {
        this.store = store;
    }

    /** Finds the origin at the start of a request, whose own session may be null. It asks the cluster unless the path is skipped. */
    void find(Request request, SessnodeSession own, boolean skips) {
        note(own == null ? null : own.stored);
        SignOns.SignOn signOn = store.signOns.of(request);
        if (signOn != null && (session == null || !own.belongsTo(signOn))) {
            note(skips ? signOn.sessions().peekFirst() : SignOns.verify(signOn, request));
        }
    }

    /** Returns the origin if it is a login of this user in this context, and otherwise null. */
    StoredSession sessionOf(Store owner, Principal principal) {
        String name = store.settings.userNames.storedForm(principal.getName());
        return owner == store && name != null && Arrays.equals(name.getBytes(StandardCharsets.UTF_8), user) ? session : null;
    }

    /** Reports whether the request came with this user in this session, and has not stored a logout or another user itself. */
    boolean isKeptLogin(StoredSession candidate, UserName name) {
        return candidate == session && name.matches(user) && !isGivenUp;
    }

    /** Tells that the request has removed or replaced the user of a session through userAttribute. */
    void giveUp(StoredSession changed) {
        if (changed == session) {
            isGivenUp = true;
        }
    }

    private void note(StoredSession candidate) {
        byte[] name = candidate == null ? null : candidate.user();
        if (name != null) {
            session = candidate;
            user = name;
        }
    }
}
