package io.github.sessnode.tomcat;

import jakarta.servlet.http.HttpSession;
import org.apache.catalina.connector.Request;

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

    private static Class<?> caller() {
        return STACK.walk(frames -> frames.<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                .filter(type -> type != Callers.class && type != OutsideAccess.class && !HttpSession.class.isAssignableFrom(type))
                .filter(type -> !type.getName().startsWith("java.")) // A comparator or a stream calls on behalf of its user.
                .findFirst().orElse(Callers.class));
    }
}
