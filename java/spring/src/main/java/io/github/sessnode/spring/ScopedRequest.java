package io.github.sessnode.spring;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpSession;
import org.springframework.session.web.http.SessionRepositoryFilter;

/** The request that Spring Session's filter gets. It follows the attribute in which that filter keeps the request's HttpSession. */
final class ScopedRequest extends HttpServletRequestWrapper {
    static final String CURRENT_SESSION = SessionRepositoryFilter.SESSION_REPOSITORY_ATTR + ".CURRENT_SESSION";

    private final RequestScope scope;

    ScopedRequest(HttpServletRequest request, RequestScope scope) {
        super(request);
        this.scope = scope;
    }

    @Override
    public void setAttribute(String name, Object value) {
        SessnodeSession session = CURRENT_SESSION.equals(name) && value instanceof HttpSession view ? scope.own(view.getId()) : null;
        if (session != null) {
            session.shownAs((HttpSession) value);
            scope.current = session;
        }
        super.setAttribute(name, value);
    }

    /** Spring Session removes the attribute in {@code invalidate()}. For a kept session, the container has recycled the request by then. */
    @Override
    public void removeAttribute(String name) {
        if (!CURRENT_SESSION.equals(name) || !scope.isOver()) {
            super.removeAttribute(name);
        } else if (scope.current != null) {
            scope.current.refreshIfKept(); // This throws if the session has ended, or lives on under another id.
        }
    }
}
