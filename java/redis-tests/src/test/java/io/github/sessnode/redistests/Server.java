package io.github.sessnode.redistests;

import static org.junit.jupiter.api.Assertions.assertTrue;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpSessionEvent;
import jakarta.servlet.http.HttpSessionListener;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.core.StandardContext;
import org.apache.catalina.startup.Tomcat;
import org.apache.tomcat.util.IntrospectionUtils;
import org.apache.tomcat.util.descriptor.web.FilterDef;
import org.apache.tomcat.util.descriptor.web.FilterMap;
import org.apache.tomcat.util.modeler.Registry;
import org.redisson.tomcat.RedissonSessionManager;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import org.springframework.session.data.redis.RedisSessionExpirationStore;
import org.springframework.session.data.redis.config.annotation.web.http.EnableRedisHttpSession;
import org.springframework.session.data.redis.config.annotation.web.http.EnableRedisIndexedHttpSession;
import org.springframework.session.events.AbstractSessionEvent;

/** An embedded Tomcat that runs the shop, with a library that is configured as its manual says. */
final class Server {
    private static final Logger LEAK_WARNINGS = Logger.getLogger("org.apache.catalina.loader"); // about threads that are ending

    static {
        Logger.getLogger("").setLevel(Level.WARNING);
        LEAK_WARNINGS.setLevel(Level.SEVERE);
        Registry.disableRegistry();
    }

    final Shop shop;
    /** What the application's listener has heard: "KIND ID", and for the end of a session "KIND ID USER". */
    final List<String> events = new CopyOnWriteArrayList<>();
    private final Tomcat tomcat = new Tomcat();
    private final StandardContext context;
    private AnnotationConfigApplicationContext spring; // null with Redisson

    Server(Library library, int redisPort, Path parent) throws IOException, LifecycleException {
        Path directory = Files.createTempDirectory(parent, "tomcat");
        tomcat.setBaseDir(directory.toString());
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        context = (StandardContext) tomcat.addContext("", null);
        context.setClearReferencesRmiTargets(false); // these need --add-opens
        context.setClearReferencesThreadLocals(false);
        context.setClearReferencesObjectStreamClassCaches(false);
        shop = new Shop(library);
        Tomcat.addServlet(context, "shop", shop);
        context.addServletMappingDecoded("/*", "shop");
        if (library.isRedisson()) {
            useRedisson(library, redisPort, directory);
        } else {
            useSpring(library, redisPort);
        }
        tomcat.start();
    }

    int port() {
        return tomcat.getConnector().getLocalPort();
    }

    RedisIndexedSessionRepository indexedRepository() {
        return spring.getBean(RedisIndexedSessionRepository.class);
    }

    /** Does what Tomcat does once a minute. */
    void expireSessions() {
        ((RedissonSessionManager) context.getManager()).processExpires();
    }

    void stop() throws LifecycleException {
        if (spring != null) {
            spring.close();
        }
        tomcat.stop();
        tomcat.destroy();
    }

    private void useRedisson(Library library, int redisPort, Path directory) throws IOException {
        String yaml = "singleServerConfig:\n  address: redis://127.0.0.1:%d\n  database: %d\n  timeout: 30000\n";
        Path config = directory.resolve("redisson.yaml");
        Files.writeString(config, String.format(Locale.ROOT, yaml, redisPort, library.database()));
        RedissonSessionManager manager = new RedissonSessionManager();
        manager.setConfigPath(config.toString());
        manager.setKeyPrefix(library.name()); // channels are shared by the databases
        for (String attribute : library.attributes.split(" ")) {
            String[] pair = attribute.split("=");
            assertTrue(attribute.isEmpty() || IntrospectionUtils.setProperty(manager, pair[0], pair[1]), attribute);
        }
        context.setManager(manager);
        context.addServletContainerInitializer((classes, servletContext) -> servletContext.addListener(new HttpSessionListener() {
            @Override
            public void sessionCreated(HttpSessionEvent event) {
                events.add("created " + event.getSession().getId());
            }

            @Override
            public void sessionDestroyed(HttpSessionEvent event) {
                events.add("destroyed " + event.getSession().getId() + " " + event.getSession().getAttribute(Shop.USER));
            }
        }), null);
    }

    private void useSpring(Library library, int redisPort) {
        RedisStandaloneConfiguration redis = new RedisStandaloneConfiguration("127.0.0.1", redisPort);
        redis.setDatabase(library.database());
        spring = new AnnotationConfigApplicationContext();
        spring.registerBean(LettuceConnectionFactory.class, () -> new LettuceConnectionFactory(redis));
        spring.register(library == Library.SPRING ? Plain.class : Indexed.class);
        if (library == Library.SPRING_INDEXED_WITHOUT_MINUTE_SETS) {
            spring.registerBean(RedisSessionExpirationStore.class, NoExpirationStore::new);
        }
        spring.addApplicationListener(this::record);
        spring.refresh();

        FilterDef filter = new FilterDef();
        filter.setFilterName("session");
        filter.setFilter(spring.getBean("springSessionRepositoryFilter", Filter.class));
        context.addFilterDef(filter);
        FilterMap mapping = new FilterMap();
        mapping.setFilterName("session");
        mapping.addURLPattern("/*");
        context.addFilterMap(mapping);
    }

    private void record(ApplicationEvent event) {
        if (event instanceof AbstractSessionEvent e) {
            String kind = e.getClass().getSimpleName().replaceAll("Session|Event", "").toLowerCase(Locale.ROOT);
            events.add(kind + " " + e.getSessionId() + (kind.equals("created") ? "" : " " + e.getSession().getAttribute(Shop.USER)));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableRedisHttpSession
    static class Plain { }

    @Configuration(proxyBeanMethods = false)
    @EnableRedisIndexedHttpSession
    static class Indexed { }

    private static final class NoExpirationStore implements RedisSessionExpirationStore {
        @Override
        public void save(RedisIndexedSessionRepository.RedisSession session) { }

        @Override
        public void remove(String sessionId) { }

        @Override
        public void cleanupExpiredSessions() { }
    }
}
