package io.github.sessnode;

import static io.github.sessnode.SessnodeClientTest.bytes;
import static io.github.sessnode.SessnodeClientTest.contents;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.sessnode.testing.Await;
import io.github.sessnode.testing.TestCluster;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Real nodes are killed. */
class FailoverTest {
    private static final int WORKERS = 4;

    @Test
    void aCounterStaysExactWhileItsPrimaryIsKilled() throws Exception {
        try (TestCluster nodes = TestCluster.startForFailover(3); SessnodeClient client = connect(nodes, Duration.ofSeconds(30))) {
            String id = client.commit(Commit.create(SessnodeClient.newId())).version().id();
            nodes.awaitSafe();
            AtomicInteger increments = new AtomicInteger();
            AtomicBoolean done = new AtomicBoolean();
            SessnodeClientTest.inParallel(WORKERS + 1, worker -> {
                try {
                    if (worker < WORKERS) {
                        count(client, id, "worker" + worker, increments, done);
                        return;
                    }
                    Await.until("the workers count", () -> increments.get() > 20 || done.get());
                    nodes.kill(nodes.primaryOf("default", id));
                    int atKill = increments.get();
                    Await.until("the workers count again", () -> increments.get() > atKill + 50 || done.get());
                } finally {
                    done.set(true);
                }
            });
            assertEquals(increments.get(), number(client.load(id), "total"));
        }
    }

    @Test
    void loginsKeepTheirLimitWhileTheNodeThatAdmitsThemIsKilled() throws Exception {
        try (TestCluster nodes = TestCluster.startForFailover(3); SessnodeClient client = connect(nodes, Duration.ofSeconds(30))) {
            client.commit(Commit.create("ann")); // The commands about a user go to the primary of this id.
            nodes.awaitSafe();
            AtomicInteger logins = new AtomicInteger();
            AtomicBoolean done = new AtomicBoolean();
            SessnodeClientTest.inParallel(WORKERS + 1, worker -> {
                try {
                    while (worker < WORKERS && !done.get()) {
                        client.commit(Commit.create(SessnodeClient.newId()).user("ann").userLimit(UserLimit.of(WORKERS * 4)));
                        logins.incrementAndGet();
                    }
                    if (worker == WORKERS) {
                        Await.until("the workers log in", () -> logins.get() > 20 || done.get());
                        nodes.kill(nodes.primaryOf("default", "ann"));
                        int atKill = logins.get();
                        Await.until("the workers log in again", () -> logins.get() > atKill + 10 || done.get());
                    }
                } finally {
                    done.set(true);
                }
            });
            assertEquals(WORKERS * 4, client.user("ann").devices().size());
        }
    }

    @Test
    void startsWhileTheClusterIsDownAndFollowsItsRestarts() {
        try (TestCluster nodes = TestCluster.start(1)) {
            nodes.kill(0);
            try (SessnodeClient client = connect(nodes, Duration.ofMillis(200))) {
                assertFalse(assertThrows(UnavailableException.class, () -> client.commit(Commit.create("early"))).outcomeUnknown());
                nodes.restart(0);
                awaitCommit(client);
                nodes.kill(0);
                assertThrows(UnavailableException.class, () -> client.load("any"));
                nodes.restart(0);
                awaitCommit(client);
            }
        }
    }

    /** Increments the total and a share of its own in one commit. The share shows whether each commit did what the client said. */
    private static void count(SessnodeClient client, String id, String share, AtomicInteger increments, AtomicBoolean done) {
        SessionVersion version = client.load(id);
        for (int own = 0; !done.get();) {
            Commit increment = Commit.update(version).ifStamp(version.stamp()).set(share, bytes(Integer.toString(own + 1)))
                    .set("total", bytes(Integer.toString(number(version, "total") + 1)));
            boolean unknown = false;
            try {
                version = client.commit(increment).version();
                own++;
                increments.incrementAndGet();
            } catch (ConflictException e) {
                // Another worker came first.
            } catch (UnavailableException e) {
                unknown = e.outcomeUnknown(); // for example, one attempt was lost and its retry refused
            }
            version = client.load(version);
            if (unknown && number(version, share) == own + 1) {
                own++;
                increments.incrementAndGet();
            }
            assertEquals(own, number(version, share));
        }
    }

    private static void awaitCommit(SessnodeClient client) {
        Await.until("a commit succeeds", () -> {
            try {
                SessionVersion version = client.commit(Commit.create(SessnodeClient.newId()).set("a", bytes("1"))).version();
                return contents(client.load(version.id())).equals(Map.of("a", "1"));
            } catch (UnavailableException e) {
                return false;
            }
        });
    }

    private static int number(SessionVersion version, String name) {
        return Integer.parseInt(contents(version).getOrDefault(name, "0"));
    }

    private static SessnodeClient connect(TestCluster nodes, Duration timeout) {
        return SessnodeClient.builder().nodes(nodes.nodes()).key(nodes.key()).timeout(timeout).build();
    }
}
