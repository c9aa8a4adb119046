package io.github.sessnode.spring;

import jakarta.servlet.DispatcherType;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.core.env.Environment;
import org.springframework.session.MapSession;
import org.springframework.session.web.http.SessionRepositoryFilter;

/** Boot's own session properties. They are read by name, because their classes differ between Boot 3 and 4. */
record SessionSettings(Duration timeout, int filterOrder, EnumSet<DispatcherType> dispatcherTypes) {
    static SessionSettings of(Environment environment) {
        Binder binder = Binder.get(environment);
        int order = binder.bind("spring.session.servlet.filter-order", Integer.class).orElse(SessionRepositoryFilter.DEFAULT_ORDER);
        EnumSet<DispatcherType> types = EnumSet.noneOf(DispatcherType.class);
        types.addAll(binder.bind("spring.session.servlet.filter-dispatcher-types", Bindable.setOf(DispatcherType.class))
                .orElse(Set.of(DispatcherType.REQUEST, DispatcherType.ASYNC, DispatcherType.ERROR)));
        return new SessionSettings(timeout(binder), order, types);
    }

    private static Duration timeout(Binder binder) {
        for (String prefix : List.of("spring.session", "server.servlet.session")) {
            Duration timeout = binder.bindOrCreate(prefix, Timeout.class).timeout();
            if (timeout == null) {
                continue;
            }
            // Zero means "never" to a servlet container, and "at once" to Spring Session.
            if (!timeout.isNegative() && timeout.toSeconds() < 1) {
                throw new StartException(prefix + ".timeout is " + timeout.toMillis() + "ms, so every session would expire at once.",
                        "Set it to at least 1s, or to -1 for sessions that never expire.");
            }
            return timeout;
        }
        return MapSession.DEFAULT_MAX_INACTIVE_INTERVAL;
    }

    record Timeout(@DurationUnit(ChronoUnit.SECONDS) Duration timeout) {
    }
}
