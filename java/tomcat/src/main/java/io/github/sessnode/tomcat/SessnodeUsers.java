package io.github.sessnode.tomcat;

import io.github.sessnode.LoginRefusedException;
import io.github.sessnode.SessionEndedException;
import io.github.sessnode.User;
import io.github.sessnode.UserLimit;
import io.github.sessnode.internal.attributes.Labels;
import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;

/**
 * Gives a web application the users of its sessions. Compile against the manager's jar, but leave it out of {@code WEB-INF/lib}.
 *
 * <pre>{@code
 * SessnodeUsers users = SessnodeUsers.of(request.getServletContext());
 * users.user(request.getRemoteUser(), request).logOutOthers();
 * }</pre>
 */
public final class SessnodeUsers {
    private final Store store;
    private final Copies copies;

    SessnodeUsers(Store store, Copies copies) {
        this.store = store;
        this.copies = copies;
    }

    /**
     * Returns the users of a context. Its manager starts after the context's listeners, and before its filters and servlets.
     *
     * @throws IllegalStateException if no {@link SessnodeManager} has started in the context
     */
    public static SessnodeUsers of(ServletContext context) {
        Object found = context.getAttribute(SessnodeUsers.class.getName());
        if (found instanceof SessnodeUsers users) {
            return users;
        }
        throw new IllegalStateException(found == null ? "no SessnodeManager has started in this context; add it to context.xml"
                : "the application has its own copy of sessnode's jar; remove it from WEB-INF/lib");
    }

    /** Like {@link #logIn(HttpServletRequest, String, String, UserLimit)}, with the limit of the context. */
    public void logIn(HttpServletRequest request, String user, String label) {
        logIn(request, user, label, null);
    }

    /**
     * Gives the request's session a user, a label and a new id, and commits it. Call it only in the request that has checked the user's
     * credentials, because it also restarts the session's age. It does not set {@link HttpServletRequest#getUserPrincipal}.
     *
     * @param label a text that is shortened to 256 bytes, or null
     * @param limit replaces the limit of the context for this login, unless it is null
     * @throws LoginRefusedException if the user is blocked or at the limit. None of the request's changes to the session is stored, and
     *     its response is replaced by a 403 unless the application sets that status itself
     */
    public void logIn(HttpServletRequest request, String user, String label, UserLimit limit) {
        store.client.user(user); // This checks the name before anything has changed.
        byte[] encoded = Labels.encode(label);
        SessnodeSession session = copyOf(request.getSession());
        if (CurrentRequest.hasLoggedOut(session)) { // A page that changes the password logs out everywhere, and then in again.
            session.expire();
            session = copyOf(request.getSession());
        }
        if (session == null) {
            throw new SessionEndedException("the session has ended during this request", SessionEndedException.Reason.LOGGED_OUT);
        }
        request.changeSessionId();
        session.stored.logIn(user, limit, null);
        session.stored.setCredentialsChecked(true);
        session.setLabel(encoded);
        CurrentRequest.commitNow(session);
    }

    /** Describes the request's session in up to 256 bytes, for example after a FORM login. Without a session it does nothing. */
    public void setLabel(HttpServletRequest request, String label) {
        SessnodeSession session = copyOf(request.getSession(false));
        if (session != null) {
            session.setLabel(Labels.encode(label));
        }
    }

    /** Returns the operations on a user's sessions in the context's application. */
    public User user(String name) {
        String principal = store.settings.userNames.storedForm(name);
        User user = store.settings.userAttribute == null ? store.client.user(principal) : store.adoptionSearch.user(principal);
        return user.afterLogout(CurrentRequest::noteOwnLogout);
    }

    /** Like {@link #user(String)}, with the request's session as the current one. Use the result only during that request. */
    public User user(String name, HttpServletRequest request) {
        return user(name).withCurrent(() -> {
            SessnodeSession session = copyOf(request.getSession(false));
            return session == null ? null : session.stored.idInCluster();
        });
    }

    private SessnodeSession copyOf(HttpSession session) {
        String storedId = session == null ? null : CookieIds.stored(session.getId());
        RequestScope scope = CurrentRequest.scope();
        if (storedId == null) {
            return null;
        }
        if (scope != null && scope.sessions.find(store, copies, storedId) instanceof SessnodeSession used) {
            return used;
        }
        return copies.get(storedId);
    }
}
