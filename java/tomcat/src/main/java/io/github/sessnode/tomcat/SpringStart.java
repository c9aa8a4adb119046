package io.github.sessnode.tomcat;

import io.github.sessnode.internal.web.Reflection;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicBoolean;

/** Listens for the start of a Spring application context. Spring Boot starts its embedded Tomcat before it creates most beans. */
final class SpringStart implements InvocationHandler {
    private static final String PACKAGE = "org.springframework.context.";

    private final Object context;
    private final Runnable action;
    private final AtomicBoolean done = new AtomicBoolean();

    private SpringStart(Object context, Runnable action) {
        this.context = context;
        this.action = action;
    }

    /** Runs an action once the context has started. If the context is null or is not Spring's, the action runs at once. */
    static void after(Object context, Runnable action) {
        if (!Reflection.isA(context, PACKAGE + "ConfigurableApplicationContext") || (Boolean) Reflection.call(context, "isRunning")) {
            action.run();
            return;
        }
        try {
            Class<?> type = Class.forName(PACKAGE + "ApplicationListener", false, context.getClass().getClassLoader());
            Object listener = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new SpringStart(context, action));
            context.getClass().getMethod("addApplicationListener", type).invoke(context, listener);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot listen to " + context.getClass().getName(), e);
        }
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.isDefault()) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(this);
        }
        if (!done.get() && (Boolean) Reflection.call(context, "isRunning") && done.compareAndSet(false, true)) {
            action.run();
        }
        return null;
    }
}
