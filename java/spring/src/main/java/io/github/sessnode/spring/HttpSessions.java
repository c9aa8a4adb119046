package io.github.sessnode.spring;

import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionActivationListener;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.util.List;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.web.http.SessionEventHttpSessionListenerAdapter;

/** Shows the copies of sessions to the listeners of the servlet API. */
record HttpSessions(ServletContext servletContext) {
    private static final Log LOG = LogFactory.getLog(HttpSessions.class);

    /** Returns a copy as an HttpSession. Spring Session's adapter is not public, so a copy without a request gets it through an event. */
    HttpSession of(SessnodeSession session) {
        if (session.view() == null) {
            var adapter = new SessionEventHttpSessionListenerAdapter(List.of(new HttpSessionListener() {
                @Override
                public void sessionCreated(HttpSessionEvent event) {
                    session.shownAs(event.getSession());
                }
            }));
            adapter.setServletContext(servletContext);
            adapter.onApplicationEvent(new SessionCreatedEvent(this, session));
        }
        return session.view();
    }

    /** Makes a copy call {@code sessionDidActivate} on the values that it deserializes, and returns the copy. */
    SessnodeSession activating(SessnodeSession session) {
        session.attributes().activatedBy(value -> {
            try {
                if (value instanceof HttpSessionActivationListener listener) {
                    listener.sessionDidActivate(new HttpSessionEvent(of(session)));
                }
            } catch (RuntimeException e) {
                LOG.error("A value of a session could not be activated", e);
            }
        });
        return session;
    }
}
