package io.github.sessnode.redistests;

import io.github.sessnode.testing.Await;
import io.github.sessnode.testing.TestCluster;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.catalina.LifecycleException;

/** Three nodes or one Redis, and the sites that use them. Of each site, server a connects to node 0, and server b to a proxy. */
final class Store {
    private static final String REDIS_SERVER = System.getProperty("redis.server", "");
    static final boolean IS_REDIS = !REDIS_SERVER.isEmpty();
    // A set may be 16 times as large as a session. This limit makes that 1 MiB, which a test can fill quickly.
    private static final String[] FLAGS = {"-redis", "127.0.0.1:0", "-limits", "session=65536"};
    private static final Pattern PORT = Pattern.compile("serving the Redis protocol.*?\"Port\":(\\d+)");

    final TestCluster cluster; // null with Redis
    private final Path directory;
    private final Map<Library, Site> sites = new EnumMap<>(Library.class);
    private final Map<Library, RedisCommands<String, String>> connections = new EnumMap<>(Library.class);
    private final RedisClient client = RedisClient.create();
    private final int portA;
    private final int portB;
    private Process process; // the proxy, or Redis

    private Store(Path directory, TestCluster cluster) throws IOException {
        this.directory = directory;
        this.cluster = cluster;
        if (cluster == null) {
            portA = TestCluster.freePort();
            portB = portA;
            launch("Ready to accept", REDIS_SERVER, "--bind", "127.0.0.1", "--port", Integer.toString(portA), "--save", "");
        } else {
            portA = firstPort(cluster.logs());
            portB = firstPort(launch("\"msg\":\"ready\"", System.getProperty("sessnode.binary"), "proxy", "-node", cluster.nodes(),
                    "-key-file", cluster.keyFile().toString(), "-redis", "127.0.0.1:0", "-admin", "none", "-log", "json"));
        }
    }

    static Store stable(Path directory) throws IOException {
        return new Store(directory, IS_REDIS ? null : TestCluster.start(3, FLAGS));
    }

    static Store forFailover(Path directory) throws IOException {
        return new Store(directory, TestCluster.startForFailover(3, FLAGS));
    }

    /** Returns the site of a library, and starts it if necessary. */
    Site site(Library library) throws IOException, LifecycleException {
        if (!sites.containsKey(library)) {
            sites.put(library, new Site(library, new Server(library, portA, directory), new Server(library, portB, directory)));
        }
        return sites.get(library);
    }

    /** Returns a connection to the database of a library. */
    RedisCommands<String, String> redis(Library library) {
        return connections.computeIfAbsent(library,
                l -> client.connect(RedisURI.Builder.redis("127.0.0.1", portA).withDatabase(l.database()).build()).sync());
    }

    void stop() throws LifecycleException {
        try {
            for (Site site : sites.values()) {
                site.a().stop();
                site.b().stop();
            }
            client.shutdown();
        } finally {
            process.destroyForcibly().onExit().join();
            if (cluster != null) {
                cluster.close();
            }
        }
    }

    /** Starts the process, and returns its log once that has the given text. */
    private String launch(String ready, String... command) throws IOException {
        Path log = directory.resolve("process.log");
        process = new ProcessBuilder(List.of(command)).redirectErrorStream(true).redirectOutput(log.toFile()).start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        Await.until(command[0] + " is ready", () -> !process.isAlive() || read(log).contains(ready));
        if (!process.isAlive()) {
            throw new IllegalStateException(command[0] + " has exited: " + read(log));
        }
        return read(log);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int firstPort(String log) {
        return Integer.parseInt(PORT.matcher(log).results().findFirst().orElseThrow().group(1));
    }
}
