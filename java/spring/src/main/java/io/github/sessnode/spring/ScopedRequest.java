package io.github.sessnode.spring;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpSession;
import org.springframework.session.web.http.SessionRepositoryFilter;

/** The request that Spring Session's filter gets. It follows the attribute in which that filter keeps the request's HttpSession. */
final class ScopedRequest extends HttpServletRequestWrapper {
    static final String CURRENT_SESSION = SessionRepositoryFilter.SESSION_REPOSITORY_ATTR + ".CURRENT_SESSION";

    private final RequestScope scope;
    private final SessnodeSessionRepository repository;

    ScopedRequest(HttpServletRequest request, RequestScope scope, SessnodeSessionRepository repository) {
        super(request);
        this.scope = scope;
        this.repository = repository;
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
        boolean invalidates = CURRENT_SESSION.equals(name);
        if (!invalidates || !scope.isOver()) {
            super.removeAttribute(name);
        }
        if (invalidates && scope.current != null) {
            repository.willInvalidate(scope, scope.current);
        }
    }
}
