package io.github.sessnode.tomcat;

import io.github.sessnode.internal.attributes.Holder;
import jakarta.servlet.http.Cookie;
import java.security.Principal;
import org.apache.catalina.connector.Request;
import org.apache.catalina.core.ApplicationSessionCookieConfig;

/** Answers questions about this thread's request, because Tomcat does not tell a manager or a session which request asks. */
final class CurrentRequest {
    /** Set while the valve, a commit or an asynchronous task runs. */
    private static final ThreadLocal<RequestScope> SCOPE = new ThreadLocal<>();

    private CurrentRequest() {
    }

    /** Gives this thread a scope, or with null none. It returns the scope before, which the caller must bind again. */
    static RequestScope bind(RequestScope scope) {
        RequestScope before = SCOPE.get();
        SCOPE.set(scope);
        return before;
    }

    /** Returns the scope of this thread, or null. */
    static RequestScope scope() {
        RequestScope scope = SCOPE.get();
        return scope == null || scope.isReleased() ? null : scope;
    }

    /** Returns the request of this thread's scope, or null. */
    static Request request() {
        RequestScope scope = scope();
        return scope == null ? null : scope.request;
    }

    /** Reports whether this thread's scope will commit the session. */
    static boolean holds(SessnodeSession session) {
        return holderOf(session) != null;
    }

    /** Returns the part that this thread's request has in a session, or null if it has none. */
    static Holder holderOf(SessnodeSession session) {
        RequestScope scope = scope();
        return scope == null ? null : scope.sessions.holderOf(session);
    }

    /** Returns the session of a context from which this thread's request has a user's login, or null. */
    static StoredSession origin(Store owner, Principal user) {
        RequestScope scope = scope();
        return scope == null ? null : scope.origin.sessionOf(owner, user);
    }

    /** Finds out whether a logout that this thread's request has just made included one of its own sessions. */
    static void noteOwnLogout() {
        RequestScope scope = scope();
        if (scope != null) {
            scope.sessions.noteOwnLogout();
        }
    }

    /** Reports whether this thread's request has ended a session by a logout of its user or device. */
    static boolean hasLoggedOut(SessnodeSession session) {
        RequestScope scope = scope();
        return scope != null && scope.sessions.hasLoggedOut(session);
    }

    /** Commits a session at once, under the lock of this thread's request if that has one. */
    static void commitNow(SessnodeSession session) {
        RequestScope scope = scope();
        if (!holds(session)) {
            session.commit(StoredSession.Caller.OUTSIDE);
        } else if (!scope.commit(false)) {
            throw scope.failure();
        }
    }

    /**
     * Removes the browser's cookie if the session is that of this thread's request. A logout that finds its session gone does so,
     * because in a network partition the other side may have given it a new id, under which the browser would stay logged in.
     */
    static void removeCookie(SessnodeSession session) {
        Request request = holds(session) ? request() : null;
        if (request != null && request.isRequestedSessionIdFromCookie() && request.getSessionInternal(false) == session) {
            Cookie cookie = ApplicationSessionCookieConfig.createSessionCookie(request.getContext(), "", request.isSecure());
            cookie.setMaxAge(0);
            request.getResponse().addSessionCookieInternal(cookie); // the cookie of a new session replaces it
        }
    }
}
