package io.github.sessnode.spring;

import io.github.sessnode.internal.web.ScopedBeans;
import jakarta.servlet.http.HttpSession;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Unbinds the values of a session that has ended, as a servlet container does. That also destroys its session-scoped beans. */
final class Unbinder {
    private static final Log LOG = LogFactory.getLog(Unbinder.class);

    private Unbinder() {
    }

    /** Takes the names that the listeners have left, because their own removals have unbound the others. */
    static void unbind(HttpSession session, Set<String> names) {
        forEach(names, name -> ScopedBeans.reconnect(name, session::getAttribute));
        forEach(names, session::removeAttribute);
    }

    /** A failure is only logged, because another attempt would unbind the other values twice. */
    private static void forEach(Set<String> names, Consumer<String> step) {
        for (String name : names) {
            try {
                step.accept(name);
            } catch (RuntimeException e) {
                LOG.error("A value of an ended session could not be unbound", e);
            }
        }
    }
}
