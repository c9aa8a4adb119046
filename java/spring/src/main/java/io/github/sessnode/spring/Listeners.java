package io.github.sessnode.spring;

import jakarta.servlet.http.HttpSessionListener;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.events.SessionDestroyedEvent;
import org.springframework.session.web.http.SessionEventHttpSessionListenerAdapter;
import org.springframework.web.context.WebApplicationContext;

/** Finds out which session events the application listens to. An event costs the cluster a record and a request, even if unused. */
final class Listeners {
    private Listeners() {
    }

    /** Reports whether a listener or a session-scoped bean needs this event. */
    static boolean want(ApplicationContext context, Class<? extends AbstractSessionEvent> event) {
        return listenTo(context, event) || SessionDestroyedEvent.class.isAssignableFrom(event) && hasSessionBeans(context);
    }

    /** Reports whether a listener asks for this event. Listeners to all events do not count: Boot and Spring Security have some. */
    static boolean listenTo(ApplicationContext context, Class<? extends AbstractSessionEvent> event) {
        if (context.getBeanNamesForType(HttpSessionListener.class).length > 0) {
            return true;
        }
        List<ApplicationListener<?>> listeners = new ArrayList<>();
        if (context instanceof AbstractApplicationContext registry) {
            listeners.addAll(registry.getApplicationListeners()); // with the @EventListener methods, but without lazy beans
        }
        context.getBeansOfType(ApplicationListener.class, false, false).values().forEach(listeners::add);
        return listeners.stream()
                .filter(listener -> !(listener instanceof SessionEventHttpSessionListenerAdapter))
                .map(GenericApplicationListenerAdapter::new)
                .anyMatch(listener -> listener.supportsEventType(ResolvableType.forClass(event))
                        && !listener.supportsEventType(ResolvableType.forClass(ApplicationEvent.class)));
    }

    private static boolean hasSessionBeans(ApplicationContext context) {
        return context.getAutowireCapableBeanFactory() instanceof ConfigurableListableBeanFactory beans
                && Arrays.stream(beans.getBeanDefinitionNames())
                        .anyMatch(name -> WebApplicationContext.SCOPE_SESSION.equals(beans.getMergedBeanDefinition(name).getScope()));
    }
}
