package io.github.sessnode.internal.web;

import io.github.sessnode.SessnodeClient;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * Removes ended sessions from the registries that Spring Security keeps in this JVM. Publishing an event would do that too, but would run
 * the application's listeners on several servers. Each registered session has one watch, which ends with the session or the client.
 */
public final class SecurityRegistries {
    private static final String REGISTRY = "org.springframework.security.core.session.SessionRegistryImpl";

    private final SessnodeClient client;
    private final Set<Object> registries = new CopyOnWriteArraySet<>();
    private final Set<Object> unsearched = new CopyOnWriteArraySet<>();
    private final Set<String> watchedIds = ConcurrentHashMap.newKeySet();

    /** Begins without any registry. */
    public SecurityRegistries(SessnodeClient client) {
        this.client = client;
    }

    /** Adds a Spring application context. It is searched after the first commit, because an embedded server starts before its beans. */
    public void add(Object context) {
        unsearched.add(context);
    }

    private void search(Object context) {
        try {
            discover(context);
        } catch (RuntimeException e) {
            System.getLogger(getClass().getName()).log(System.Logger.Level.WARNING,
                    "Spring Security's session registry cannot be reached, so it may keep sessions that have ended", e);
        }
        unsearched.remove(context);
    }

    private void discover(Object context) {
        registries.addAll(Reflection.beans(context, REGISTRY));
        // The registry that maximumSessions() makes by default is not a bean.
        for (Object delegating : Reflection.beans(context, "org.springframework.security.context.DelegatingApplicationListener")) {
            for (Object adapter : (List<?>) Reflection.get(delegating, "listeners")) {
                if (Reflection.isA(adapter, "org.springframework.context.event.GenericApplicationListenerAdapter")) {
                    Object listener = Reflection.get(adapter, "delegate");
                    if (Reflection.isA(listener, REGISTRY)) {
                        registries.add(listener);
                    }
                }
            }
        }
    }

    /** Watches a session if a registry has it under {@code id}. Call it after a commit, also after one that failed. */
    public void follow(String id, String storedId) {
        if (!unsearched.isEmpty()) {
            unsearched.forEach(this::search);
        }
        if (registries.isEmpty() || watchedIds.contains(id)) {
            return;
        }
        if (registries.stream().anyMatch(each -> entry(each, id) != null) && watchedIds.add(id)) {
            client.watch(storedId, end -> remove(id));
        }
    }

    /** Registers a session under its new id too, unless a login has done so. The watch of the former id removes that entry. */
    public void renew(String formerId, String id) {
        for (Object registry : registries) {
            Object former = entry(registry, formerId);
            if (former != null && entry(registry, id) == null) {
                Reflection.invoke(registry, "registerNewSession", new Class<?>[] {String.class, Object.class}, id,
                        Reflection.call(former, "getPrincipal"));
                if ((Boolean) Reflection.call(former, "isExpired")) {
                    Reflection.call(entry(registry, id), "expireNow");
                }
            }
        }
    }

    /** Removes a session at once. */
    public void remove(String id) {
        watchedIds.remove(id);
        registries.forEach(registry -> Reflection.call(registry, "removeSessionInformation", id));
    }

    private static Object entry(Object registry, String id) {
        return Reflection.call(registry, "getSessionInformation", id);
    }
}
