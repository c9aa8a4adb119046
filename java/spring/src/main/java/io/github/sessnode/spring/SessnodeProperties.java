package io.github.sessnode.spring;

import io.github.sessnode.ConsumerGroup;
import io.github.sessnode.Durability;
import io.github.sessnode.KeyRefusedException;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.UnavailableException;
import io.github.sessnode.UserLimit;
import io.github.sessnode.internal.attributes.ClassLog;
import io.github.sessnode.internal.attributes.Serializer;
import io.github.sessnode.internal.codec.Ids;
import io.github.sessnode.internal.web.MaximumAge;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** The properties {@code sessnode.*}. META-INF/spring-configuration-metadata.json describes them. */
record SessnodeProperties(
        @DefaultValue List<String> nodes,
        String key,
        String keyFile,
        String acceptKeyFile,
        String application,
        @DurationUnit(ChronoUnit.SECONDS) Duration timeout,
        Durability durability,
        @DurationUnit(ChronoUnit.SECONDS) @DefaultValue("30s") Duration startupWait,
        String deserializationFilter,
        @DefaultValue("false") boolean logClasses,
        String lifetime,
        @DefaultValue("0") int userLimit,
        @DefaultValue("false") boolean userLimitRefuse,
        @DefaultValue List<String> userNameClasses,
        @DefaultValue("auto") Events events,
        @DefaultValue("spring-session") String eventGroup) {

    /** A key that is empty, as from {@code ${KEY:}}, is not set. */
    SessnodeProperties {
        key = StringUtils.hasText(key) ? key : null;
        keyFile = StringUtils.hasText(keyFile) ? keyFile : null;
        acceptKeyFile = StringUtils.hasText(acceptKeyFile) ? acceptKeyFile : null;
    }

    /** Which events are published. */
    enum Events { AUTO, ALL, NONE }

    /** Reads the properties. An unknown one is an error, except in the environment and system properties, which others share. */
    static SessnodeProperties of(Environment environment) {
        BindHandler strict = new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter());
        try {
            return Binder.get(environment).bindOrCreate("sessnode", Bindable.of(SessnodeProperties.class), strict);
        } catch (BindException e) {
            // Boot's own report, and the causes, would show the value, which is the key if only the property's name is wrong.
            throw new StartException(Ids.printable(e.getMessage() + ": " + NestedExceptionUtils.getMostSpecificCause(e).getMessage()),
                    "Correct or remove the property.");
        }
    }

    /** Starts a client, and waits until it has reached the cluster. */
    SessnodeClient connect() {
        SessnodeClient client = build();
        try {
            awaitConnected(client);
            return client;
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    Serializer serializer(ClassLoader loader) {
        try {
            Log log = LogFactory.getLog(SessnodeAutoConfiguration.class);
            var serializer = new Serializer(loader, null, deserializationFilter, logClasses ? new ClassLog(log::info) : null);
            if (serializer.allowsUnlistedClasses()) {
                log.warn("sessnode: deserialization allows all classes that no filter rejects; set sessnode.deserialization-filter to a "
                        + "list that ends in !*, which sessnode.log-classes=true writes to the log");
            }
            return serializer;
        } catch (IllegalArgumentException e) {
            throw new StartException(e.getMessage() + ".", "Correct sessnode.deserialization-filter.", e);
        }
    }

    /** Returns null if sessions have no maximum age. */
    Duration maximumAge() {
        try {
            return MaximumAge.parse(lifetime);
        } catch (IllegalArgumentException e) {
            throw new StartException("sessnode.lifetime=" + Ids.printable(lifetime) + " is not valid: " + e.getMessage() + ".",
                    "Correct sessnode.lifetime.", e);
        }
    }

    /** Returns null if no limit is set, so that the client's applies. */
    UserLimit limit() {
        try {
            return userLimit == 0 && !userLimitRefuse ? null : new UserLimit(userLimit, userLimitRefuse);
        } catch (IllegalArgumentException e) {
            throw new StartException(e.getMessage() + ".", "Correct sessnode.user-limit.", e);
        }
    }

    ConsumerGroup group() {
        try {
            return ConsumerGroup.named(eventGroup.strip());
        } catch (IllegalArgumentException e) {
            throw new StartException(e.getMessage() + ".", "Correct sessnode.event-group.", e);
        }
    }

    /** Leaves out the key. */
    @Override
    public String toString() {
        return "sessnode at " + nodes;
    }

    private SessnodeClient build() {
        if (nodes.stream().noneMatch(StringUtils::hasText)) {
            throw new StartException("sessnode.nodes is not set.",
                    "Set it to the addresses of the nodes, as in sessnode.nodes=10.0.0.1,10.0.0.2:7946.");
        }
        if (key != null && keyFile != null) {
            throw new StartException("Both sessnode.key and sessnode.key-file are set.", "Remove one of them.");
        }
        SessnodeClient.Builder builder = SessnodeClient.builder();
        apply("nodes", nodes, () -> builder.nodes(nodes.toArray(String[]::new)));
        apply("key", key, () -> builder.key(key));
        apply("key-file", keyFile, () -> builder.keyFile(path(keyFile)));
        apply("accept-key-file", acceptKeyFile, () -> builder.acceptKeyFile(path(acceptKeyFile)));
        apply("application", application, () -> builder.application(application.strip()));
        apply("timeout", timeout, () -> builder.timeout(timeout));
        apply("durability", durability, () -> builder.durability(durability));
        try {
            return builder.build();
        } catch (IllegalArgumentException e) {
            throw new StartException(e.getMessage() + ".", "Check sessnode." + keyProperty() + " and sessnode.application.", e);
        }
    }

    /** Accepts the prefix of Spring's resource locations too. */
    private static Path path(String text) {
        return Path.of(text.strip().replaceFirst("^file:(//)?", ""));
    }

    private static void apply(String property, Object value, Runnable setter) {
        if (value == null) {
            return;
        }
        try {
            setter.run();
        } catch (IllegalArgumentException e) {
            throw new StartException(e.getMessage() + ".", "Correct sessnode." + property + ".", e);
        }
    }

    private void awaitConnected(SessnodeClient client) {
        long start = System.nanoTime();
        while (startupWait.compareTo(Duration.ZERO) > 0) {
            try {
                client.awaitConnected();
                return;
            } catch (KeyRefusedException e) {
                throw new StartException(e.getMessage() + ".",
                        "Set sessnode." + keyProperty() + " to a client key or application key of this cluster.", e);
            } catch (UnavailableException e) {
                if (Duration.ofNanos(System.nanoTime() - start).compareTo(startupWait) >= 0 || Thread.currentThread().isInterrupted()) {
                    throw new StartException(e.getMessage() + ".",
                            "Start the cluster, or correct sessnode.nodes. To start without the cluster, set sessnode.startup-wait=0.", e);
                }
            }
        }
    }

    private String keyProperty() {
        return key == null ? "key-file" : "key";
    }
}
