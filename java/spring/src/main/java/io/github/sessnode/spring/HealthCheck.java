package io.github.sessnode.spring;

import io.github.sessnode.SessnodeClient;
import io.github.sessnode.SessnodeException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.env.Environment;

/** The check behind the health indicator. It warns at the first DOWN, unless the application has asked for the indicator. */
final class HealthCheck {
    private static final Log LOG = LogFactory.getLog(HealthCheck.class);
    private static final String ENABLED = "management.health.sessnode.enabled";

    private final SessnodeClient client;
    private final AtomicBoolean mustWarn;

    HealthCheck(SessnodeClient client, Environment environment) {
        this.client = client;
        mustWarn = new AtomicBoolean(!environment.containsProperty(ENABLED));
    }

    /** Checks the cluster, and builds the result from a status code and details. */
    <T> T run(BiFunction<String, Map<String, String>, T> build) {
        try {
            client.checkHealth();
            return build.apply("UP", Map.of("application", client.application()));
        } catch (SessnodeException e) {
            if (mustWarn.getAndSet(false)) {
                LOG.warn("Unlike in v0.3, /actuator/health is DOWN while the sessnode cluster is unavailable. Point liveness probes at"
                        + " /actuator/health/liveness, or set " + ENABLED + "=false.");
            }
            return build.apply("DOWN", Map.of("application", client.application(), "error", e.getMessage()));
        }
    }
}
