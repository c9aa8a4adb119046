package io.github.sessnode.tomcat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.startup.Tomcat;
import org.apache.catalina.util.ServerInfo;
import org.apache.coyote.http2.Http2Protocol;
import org.springframework.core.task.VirtualThreadTaskExecutor;

/** An embedded Tomcat on loopback. All tests share two of them, which have a jvmRoute each. */
final class Server implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 600_000; // so that a busy machine causes none
    private static final boolean IS_VIRTUAL = Boolean.getBoolean("tomcat.test.virtual");
    private static final Logger TOMCAT_LOG = Logger.getLogger("org.apache"); // loggers are held weakly
    private static final Logger CLIENT_LOG = Logger.getLogger("io.github.sessnode");

    static {
        TOMCAT_LOG.setLevel(Level.parse(System.getProperty("tomcat.test.log", "OFF"))); // many tests cause errors on purpose
        CLIENT_LOG.setLevel(TOMCAT_LOG.getLevel());
        assertEquals("Apache Tomcat/" + System.getProperty("tomcat.test.version"), ServerInfo.getServerInfo());
    }

    /** Runs each job on a thread of its own, of the same kind as those of the requests. */
    static final Executor JOBS = IS_VIRTUAL ? new VirtualThreadTaskExecutor() : job -> new Thread(job, "Order-Poller").start();
    static final Server A = new Server("a", "a");
    static final Server B = new Server("b", "b");

    final Tomcat tomcat = new Tomcat();
    final String name;
    final Path base;
    final Connector ajp = new Connector("AJP/1.3");

    Server(String name, String route) {
        this.name = name;
        try {
            base = Files.createTempDirectory(Files.createDirectories(Path.of("target", "tomcats")), name).toAbsolutePath();
            tomcat.setBaseDir(base.toString());
            tomcat.setPort(0);
            tomcat.getConnector().setProperty("address", "127.0.0.1");
            tomcat.getConnector().setProperty("connectionTimeout", String.valueOf(TIMEOUT_MILLIS));
            tomcat.getConnector().setProperty("useVirtualThreads", String.valueOf(IS_VIRTUAL));
            tomcat.getConnector().setAsyncTimeout(TIMEOUT_MILLIS);
            Http2Protocol http2 = new Http2Protocol();
            http2.setReadTimeout(TIMEOUT_MILLIS);
            http2.setWriteTimeout(TIMEOUT_MILLIS);
            http2.setKeepAliveTimeout(TIMEOUT_MILLIS);
            tomcat.getConnector().addUpgradeProtocol(http2);
            ajp.setPort(0);
            ajp.setProperty("address", "127.0.0.1");
            ajp.setProperty("secretRequired", "false");
            tomcat.getService().addConnector(ajp);
            tomcat.getEngine().setName(name);
            tomcat.getEngine().setJvmRoute(route);
            tomcat.getHost();
            tomcat.addUser("ann", "open-sesame");
            tomcat.addRole("ann", "buyer");
            tomcat.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (LifecycleException e) {
            throw new IllegalStateException(e);
        }
    }

    String address() {
        return "127.0.0.1:" + tomcat.getConnector().getLocalPort();
    }

    @Override
    public void close() throws LifecycleException {
        tomcat.stop();
        tomcat.destroy();
    }
}
