package io.github.sessnode;

import static io.github.sessnode.EventsTest.WAIT;
import static io.github.sessnode.EventsTest.connect;
import static io.github.sessnode.EventsTest.create;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.sessnode.SessionEvent.Kind;
import io.github.sessnode.testing.Await;
import io.github.sessnode.testing.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The list by principal, consumer groups and watches, while nodes are killed. */
class EventsFailoverTest {
    @Test
    void killedPrimaryLosesNoSessionEventOrEnd() throws Exception {
        try (TestCluster cluster = TestCluster.startForFailover(3); SessnodeClient client = connect(cluster, "shop")) {
            Set<String> logouts = ConcurrentHashMap.newKeySet();
            Map<String, Watch.End> ends = new ConcurrentHashMap<>();
            CompletableFuture<Void> killed = new CompletableFuture<>();
            client.subscribe(ConsumerGroup.named("audit").withKinds(Kind.DESTROYED), event -> {
                killed.get(); // so nothing is acknowledged to the old primary
                logouts.add(event.sessionId());
            }).awaitRegistered(WAIT);
            List<String> early = Stream.generate(() -> create(client, "ann")).limit(20).toList();
            List<String> late = Stream.generate(() -> create(client, "ann")).limit(20).sorted().toList();
            String bystander = create(client, "bob");
            Stream.of(early, late, List.of(bystander)).flatMap(List::stream).forEach(id -> client.watch(id, end -> ends.put(id, end)));
            cluster.awaitSafe();
            int primary = cluster.primaryOf("shop", early.get(early.size() - 1));

            // A callback holds up the watches, so that notices die with the node.
            CompletableFuture<Void> held = new CompletableFuture<>();
            client.watch(SessnodeClient.newId(), end -> {
                held.complete(null);
                killed.join();
            });
            try {
                held.get(WAIT.toSeconds(), TimeUnit.SECONDS);
                early.forEach(id -> client.commit(Commit.destroy(id)));
                cluster.kill(primary);
            } finally {
                killed.complete(null);
            }

            assertEquals(late, client.sessionsOf("ann"));
            late.forEach(id -> client.commit(Commit.destroy(id)));
            Await.until("the group has all logouts", () -> logouts.containsAll(early) && logouts.containsAll(late));
            Await.until("the watches have all logouts", () -> ends.keySet().containsAll(logouts));
            assertEquals(Set.of(Watch.End.DESTROYED), Set.copyOf(ends.values()));
            assertFalse(ends.containsKey(bystander));
        }
    }

    @Test
    void startsAndClosesWhileTheClusterIsDown() throws Exception {
        try (TestCluster cluster = TestCluster.start(1)) {
            cluster.kill(0);
            try (SessnodeClient hasty = SessnodeClient.builder().nodes(cluster.nodes()).keyFile(cluster.keyFile())
                    .timeout(Duration.ofMillis(100)).build()) {
                hasty.subscribe(ConsumerGroup.named("hasty"), event -> { });
                hasty.watch("id", end -> { });
                assertThrows(UnavailableException.class, () -> hasty.sessionsOf("ann"));
            }
            try (SessnodeClient client = connect(cluster, "shop")) {
                Set<String> created = ConcurrentHashMap.newKeySet();
                Subscription subscription = client.subscribe(ConsumerGroup.named("audit"), event -> created.add(event.sessionId()));
                CompletableFuture<Watch.End> end = new CompletableFuture<>();
                client.watch(SessnodeClient.newId(), end::complete);
                assertThrows(UnavailableException.class, () -> subscription.awaitRegistered(Duration.ofMillis(50)));
                assertFalse(end.isDone());
                cluster.restart(0);
                subscription.awaitRegistered(WAIT);
                String id = create(client, "ann");
                Await.until("the event arrives", () -> created.contains(id));
                assertEquals(Watch.End.NOT_FOUND, end.get(WAIT.toSeconds(), TimeUnit.SECONDS));
            }
        }
    }
}
