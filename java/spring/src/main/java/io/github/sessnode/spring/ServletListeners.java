package io.github.sessnode.spring;

import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.util.List;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationContext;
import org.springframework.session.config.annotation.web.http.SpringHttpSessionConfiguration;

/** Steps between Spring Session and the application's HttpSessionListener beans, to give them a {@link CreatedSession}. */
record ServletListeners(ApplicationContext context) implements BeanPostProcessor {
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof SpringHttpSessionConfiguration configuration) {
            List<HttpSessionListener> listeners = context.getBeanProvider(HttpSessionListener.class).orderedStream().toList();
            configuration.setHttpSessionListeners(List.of(new Relay(context, listeners)));
        }
        return bean;
    }

    private record Relay(ApplicationContext context, List<HttpSessionListener> listeners) implements HttpSessionListener {
        @Override
        public void sessionCreated(HttpSessionEvent event) {
            new CreatedSession(context.getBean(SessnodeSessionRepository.class), event.getSession()).announceTo(listeners);
        }

        @Override
        public void sessionDestroyed(HttpSessionEvent event) {
            listeners.forEach(listener -> listener.sessionDestroyed(event));
        }
    }
}
