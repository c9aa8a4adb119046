package io.github.sessnode.tomcat;

import io.github.sessnode.SessnodeException;
import io.github.sessnode.internal.codec.Ids;
import java.util.Enumeration;
import org.apache.catalina.Manager;
import org.apache.catalina.session.StandardSession;

/**
 * Stands for a session that could not be loaded. Tomcat would take null or an IOException for "no session", and replace the cookie. It
 * throws when it is used, until the request has been refused; the error page then sees an empty session, which is never stored.
 */
final class UnavailableSession extends StandardSession {
    private static final long serialVersionUID = 1;

    final SessnodeException cause;
    private volatile boolean refused;

    UnavailableSession(Manager manager, String id, SessnodeException cause) {
        super(manager);
        this.id = id;
        this.cause = cause;
        isValid = true;
        setCreationTime(System.currentTimeMillis());
    }

    /** Tells that the response is an error in any case. */
    void refused() {
        refused = true;
    }

    @Override
    public Object getAttribute(String name) {
        check();
        return super.getAttribute(name);
    }

    @Override
    public Enumeration<String> getAttributeNames() {
        check();
        return super.getAttributeNames();
    }

    @Override
    public void setAttribute(String name, Object value, boolean notify) {
        check();
        super.setAttribute(name, value, false);
    }

    @Override
    public void removeAttribute(String name, boolean notify) {
        check();
        super.removeAttribute(name, false);
    }

    @Override
    public void expire(boolean notify) {
        throw cause;
    }

    @Override
    public String toString() {
        return "UnavailableSession[" + Ids.shorten(id) + "]";
    }

    private void check() {
        if (!refused) {
            throw cause;
        }
    }
}
