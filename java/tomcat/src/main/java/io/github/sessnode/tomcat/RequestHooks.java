package io.github.sessnode.tomcat;

import io.github.sessnode.internal.locks.LockFrames.Hook;
import io.github.sessnode.internal.web.Reflection;
import jakarta.servlet.ServletRequestListener;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.catalina.Context;

/** Finds the application's methods that run at the start of a request. They may take a lock, which no stack shows once they return. */
final class RequestHooks {
    private static final String HANDLER_PACKAGE = "org.springframework.web.servlet.handler.";

    private RequestHooks() {
    }

    /** Returns those of request listeners and of Spring's interceptors. */
    static List<Hook> of(Store store) {
        Context context = store.manager.getContext();
        List<Hook> hooks = new ArrayList<>();
        for (Object listener : context.getApplicationEventListeners()) {
            if (listener instanceof ServletRequestListener) {
                hooks.add(new Hook(listener.getClass(), "requestInitialized"));
            }
        }
        try {
            springContexts(context).forEach(spring -> addInterceptors(spring, hooks));
        } catch (IllegalStateException e) {
            store.warnOnce("Spring's interceptors cannot be reached, so a lock that they take goes unnoticed", e);
        }
        return hooks;
    }

    /** Returns the application contexts that Spring has published so far. */
    static List<Object> springContexts(Context context) {
        return Collections.list(context.getServletContext().getAttributeNames()).stream().map(context.getServletContext()::getAttribute)
                .filter(value -> Reflection.isA(value, "org.springframework.context.ApplicationContext")).toList();
    }

    private static void addInterceptors(Object spring, List<Hook> hooks) {
        for (Object mapping : Reflection.beans(spring, HANDLER_PACKAGE + "AbstractHandlerMapping")) {
            if (Reflection.call(mapping, "getAdaptedInterceptors") instanceof Object[] interceptors) {
                for (Object each : interceptors) {
                    boolean isMapped = Reflection.isA(each, HANDLER_PACKAGE + "MappedInterceptor");
                    hooks.add(new Hook((isMapped ? Reflection.call(each, "getInterceptor") : each).getClass(), "preHandle"));
                }
            }
        }
    }
}
