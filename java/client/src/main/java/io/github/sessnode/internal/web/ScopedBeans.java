package io.github.sessnode.internal.web;

import java.util.function.Function;

/**
 * Spring keeps a session-scoped bean in one attribute, and the callback that destroys it in another. Attributes are serialized one by one,
 * so a stored callback has its own copy of the bean, in the state of the first request.
 */
public final class ScopedBeans {
    private static final String CALLBACK = "org.springframework.web.context.request.ServletRequestAttributes.DESTRUCTION_CALLBACK.";

    private ScopedBeans() {
    }

    public static boolean isCallback(String name) {
        return name.startsWith(CALLBACK);
    }

    /** If the named attribute is such a callback, points it at the current bean. Call it before any attribute is removed. */
    public static void reconnect(String name, Function<String, Object> attributes) {
        Object listener = isCallback(name) ? attributes.apply(name) : null;
        Object callback = listener == null ? null : Reflection.get(listener, "destructionCallback");
        if (!Reflection.isA(callback, "org.springframework.beans.factory.support.DisposableBeanAdapter")) {
            return;
        }
        Object bean = attributes.apply(name.substring(CALLBACK.length()));
        Class<?> type = Reflection.get(callback, "bean").getClass();
        while (Reflection.isA(bean, "org.springframework.aop.framework.Advised") && bean.getClass() != type) {
            bean = Reflection.call(Reflection.call(bean, "getTargetSource"), "getTarget"); // Spring destroys the target of a proxy.
        }
        if (type.isInstance(bean)) {
            Reflection.set(callback, "bean", bean);
        }
    }
}
