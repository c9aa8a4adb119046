package io.github.sessnode.tomcat;

import jakarta.servlet.http.HttpSession;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSessionFacade;

/** Finds out who calls a session outside any request's scope. Tomcat and the application use the same methods. */
final class Callers {
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private Callers() {
    }

    static boolean isRequest() {
        return caller() == Request.class;
    }

    static boolean isTomcat() {
        return caller().getName().startsWith("org.apache.catalina.");
    }

    /** Reports whether the call has come through the application's HttpSession, and not through Tomcat's own interface Session. */
    static boolean usesFacade() {
        return STACK.walk(frames -> frames.<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                .takeWhile(Callers::isOfSession).anyMatch(type -> type == StandardSessionFacade.class));
    }

    private static boolean isOfSession(Class<?> type) {
        return type == Callers.class || type == OutsideAccess.class || HttpSession.class.isAssignableFrom(type);
    }

    private static Class<?> caller() {
        return STACK.walk(frames -> frames.<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                .filter(type -> !isOfSession(type))
                .filter(type -> !type.getName().startsWith("java.")) // A comparator or a stream calls on behalf of its user.
                .findFirst().orElse(Callers.class));
    }
}
