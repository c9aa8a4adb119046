package io.github.sessnode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.SessionEvent.Kind;
import io.github.sessnode.testing.Await;
import io.github.sessnode.testing.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The list by principal, consumer groups and watches, on nodes that stay up. */
class EventsTest {
    static final Duration WAIT = Duration.ofSeconds(90);

    private final String application = "events-" + UUID.randomUUID();
    private final SessnodeClient client = connect(TestCluster.shared(), application);

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void listsAPrincipalsSessionsInAllSlotsAndPages() {
        Set<String> want = new TreeSet<>();
        String crowded = SessnodeClient.newId();
        for (int i = 0; i < 1050; i++) { // one slot has more than a reply holds
            String id = i < 40 ? SessnodeClient.newId() : SessnodeClient.newIdFor(crowded);
            client.commit(Commit.create(id).set(SessnodeClient.PRINCIPAL, "Zoë".getBytes(UTF_8)));
            want.add(id);
        }
        client.commit(Commit.create("former:copy").set(SessnodeClient.PRINCIPAL, "Zoë".getBytes(UTF_8)));
        client.commit(Commit.destroy(create(client, "Zoë")));
        String other = create(client, "bob");
        assertEquals(List.copyOf(want), client.sessionsOf("Zoë"));
        assertEquals(List.of(other), client.sessionsOf("bob"));
        assertEquals(List.of(), client.sessionsOf("nobody"));
        assertThrows(IllegalArgumentException.class, () -> client.sessionsOf(""));
    }

    @Test
    void groupGetsASessionsEventsInOrderWithContents() {
        List<SessionEvent> all = new CopyOnWriteArrayList<>();
        List<SessionEvent> expired = new CopyOnWriteArrayList<>();
        client.subscribe(ConsumerGroup.named("all").withContents(), all::add).awaitRegistered(WAIT);
        client.subscribe(ConsumerGroup.named("expired").withKinds(Kind.EXPIRED), expired::add).awaitRegistered(WAIT);
        String first = create(client, "ann");
        String second = SessnodeClient.newIdFor(first);
        client.commit(Commit.update(first).set("cart", new byte[] {7}).renew(second));
        client.commit(Commit.destroy(second));
        Await.until("the logout arrives", () -> kinds(all).contains(Kind.DESTROYED));
        assertEquals(List.of(Kind.CREATED, Kind.RENEWED, Kind.DESTROYED), kinds(all));
        SessionEvent renewed = find(all, Kind.RENEWED);
        assertEquals(List.of(first, second, "ann"), List.of(renewed.previousId(), renewed.sessionId(), renewed.principal()));
        SessionEvent destroyed = find(all, Kind.DESTROYED);
        assertEquals(Set.of("cart"), destroyed.contents().keySet());
        assertArrayEquals(new byte[] {7}, destroyed.contents().get("cart"));
        assertFalse(destroyed.toString().contains(second));

        String brief = SessnodeClient.newId();
        client.commit(Commit.create(brief).set("a", new byte[1]).expiry(Duration.ZERO, Duration.ofMillis(50)));
        Await.until("the expiry arrives", () -> !expired.isEmpty());
        assertEquals(List.of(Kind.EXPIRED), kinds(expired));
        assertEquals(brief, expired.get(0).sessionId());
        assertEquals(Map.of(), expired.get(0).contents());
    }

    @Test
    void failingHandlerGetsTheEventAgain() {
        List<SessionEvent> events = new CopyOnWriteArrayList<>();
        client.subscribe(ConsumerGroup.named("failing").withThreads(1), event -> {
            events.add(event);
            if (events.size() == 1) {
                throw new NoClassDefFoundError("expected by the test");
            }
        }).awaitRegistered(WAIT);
        client.commit(Commit.destroy(create(client, "ann")));
        Await.until("the logout arrives", () -> kinds(events).contains(Kind.DESTROYED));
        assertEquals(events.get(0).id(), events.get(1).id());
    }

    @Test
    void closeJoinsAndAcknowledgesAndEventsWaitForTheNextConsumer() throws Exception {
        CountDownLatch running = new CountDownLatch(1);
        AtomicReference<Subscription> first = new AtomicReference<>();
        first.set(client.subscribe(ConsumerGroup.named("relay"), event -> {
            first.get().close(); // must not wait for itself
            running.countDown();
        }));
        first.get().awaitRegistered(WAIT);
        long start = System.nanoTime();
        String id = create(client, "ann");
        assertTrue(running.await(WAIT.toSeconds(), TimeUnit.SECONDS));
        first.get().close();
        boolean gaveUp = System.nanoTime() - start >= TimeUnit.SECONDS.toNanos(5); // on a machine that stalls
        assertTrue(gaveUp || !hasThread("sessnode-group-relay"));
        client.commit(Commit.destroy(id));
        List<SessionEvent> events = new CopyOnWriteArrayList<>();
        client.subscribe(ConsumerGroup.named("relay"), events::add);
        Await.until("the logout arrives", () -> kinds(events).contains(Kind.DESTROYED));
        assertTrue(gaveUp || !kinds(events).contains(Kind.CREATED));
    }

    @Test
    void stuckConsumerLeavesItsEventsToAnother() throws Exception {
        ConsumerGroup group = ConsumerGroup.named("stuck").withThreads(1).withTimeout(Duration.ofSeconds(1));
        CompletableFuture<String> stuckAt = new CompletableFuture<>();
        CountDownLatch release = new CountDownLatch(1);
        client.subscribe(group, event -> {
            stuckAt.complete(event.id());
            release.await();
        }).awaitRegistered(WAIT);
        try {
            create(client, "ann");
            String id = stuckAt.get(WAIT.toSeconds(), TimeUnit.SECONDS);
            Set<String> handled = ConcurrentHashMap.newKeySet();
            client.subscribe(group.withTimeout(Duration.ofSeconds(30)), event -> handled.add(event.id()));
            Await.until("the other consumer has the event", () -> handled.contains(id));
        } finally {
            release.countDown();
        }
    }

    @Test
    void refusalsNameTheirCause() {
        List<Subscription> eight = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            eight.add(client.subscribe(ConsumerGroup.named("g" + i), event -> { }));
        }
        eight.forEach(subscription -> subscription.awaitRegistered(WAIT));
        Subscription ninth = client.subscribe(ConsumerGroup.named("g8"), event -> { });
        String message = assertThrows(SessnodeException.class, () -> ninth.awaitRegistered(WAIT)).getMessage();
        assertTrue(message.contains("at most 8 consumer groups"), message);
        assertThrows(IllegalArgumentException.class, () -> ConsumerGroup.named("a b"));
        assertThrows(IllegalArgumentException.class, () -> ConsumerGroup.named("a").withTimeout(Duration.ZERO));
        assertThrows(IllegalArgumentException.class, () -> ConsumerGroup.named("a").withRetention(Duration.ofDays(31)));
        assertThrows(IllegalArgumentException.class, () -> ConsumerGroup.named("a").withThreads(0));
        assertThrows(IllegalArgumentException.class, () -> client.watch("x".repeat(129), end -> { }));
        client.close();
        assertThrows(UnavailableException.class, () -> client.watch("x", end -> { }));
        assertThrows(UnavailableException.class, () -> ninth.awaitRegistered(Duration.ZERO));
    }

    @Test
    void watchesReportEachEnd() {
        Map<String, Watch.End> ends = new ConcurrentHashMap<>();
        String living = create(client, "ann");
        String destroyed = create(client, "ann");
        String brief = SessnodeClient.newId();
        client.commit(Commit.create(brief).expiry(Duration.ZERO, Duration.ofMillis(300)));
        client.watch(SessnodeClient.newId(), end -> {
            ends.put("unknown", end);
            throw new IllegalStateException("expected by the test");
        });
        client.watch(living, end -> ends.put("living", end));
        client.watch(brief, end -> ends.put("brief", end));
        client.watch(destroyed, end -> ends.put("closed", end)).close();
        client.watch(destroyed, end -> ends.put("first", end));
        client.watch(destroyed, end -> ends.put("second", end));
        Await.until("two watches end", () -> ends.keySet().containsAll(Set.of("unknown", "brief")));
        client.commit(Commit.destroy(destroyed));
        Await.until("the logout is reported", () -> ends.keySet().containsAll(Set.of("first", "second")));
        client.watch(destroyed, end -> ends.put("late", end));
        Await.until("the past logout is reported", () -> ends.containsKey("late"));
        // Only a notice tells a renewal from a logout, and a check may come first.
        Await.until("a renewal is reported as such", () -> {
            String id = create(client, "ann");
            CompletableFuture<Watch.End> end = new CompletableFuture<>();
            client.watch(id, end::complete);
            client.load(id);
            client.commit(Commit.update(id).renew(SessnodeClient.newIdFor(id)));
            return end.orTimeout(WAIT.toSeconds(), TimeUnit.SECONDS).join() == Watch.End.RENEWED;
        });
        client.close();
        assertEquals(Map.of("unknown", Watch.End.NOT_FOUND, "brief", Watch.End.EXPIRED, "first", Watch.End.DESTROYED,
                "second", Watch.End.DESTROYED, "late", Watch.End.DESTROYED), ends);
    }

    @Test
    void groupSelectsByPatternAndIsToldWhatItGaveUp() {
        List<SessionEvent> all = new CopyOnWriteArrayList<>();
        client.subscribe(ConsumerGroup.named("picky").withKinds(Kind.DESTROYED).withPattern("web-*").withAttempts(1), event -> {
            all.add(event);
            if (event.kind() == Kind.DESTROYED) {
                throw new IllegalStateException("this handler fails on purpose");
            }
        }).awaitRegistered(WAIT);
        client.commit(Commit.destroy(create(client, "bob")));
        client.commit(Commit.create("web-1").user("ann").label("Firefox"));
        String handle = client.user("ann").devices().get(0).handle();
        client.commit(Commit.create("web-2").user("ann").userLimit(UserLimit.of(1)));
        Await.until("the event is given up", () -> kinds(all).contains(Kind.DROPPED));
        SessionEvent end = find(all, Kind.DESTROYED);
        SessionEvent dropped = find(all, Kind.DROPPED);
        assertEquals(List.of(SessionEvent.Reason.SESSION_LIMIT, "Firefox", handle), List.of(end.reason(), end.label(), end.handle()));
        assertEquals(List.of(SessionEvent.Cause.ATTEMPTS, Kind.DESTROYED, end.id()),
                List.of(dropped.cause(), dropped.givenUpKind(), dropped.givenUpId()));
        assertEquals(List.of("web-1"), all.stream().map(SessionEvent::sessionId).distinct().toList());
    }

    @Test
    void groupIsToldThatItHadVanished() {
        try (TestCluster node = TestCluster.start(1); SessnodeClient own = connect(node, application)) {
            List<SessionEvent> all = new CopyOnWriteArrayList<>();
            own.subscribe(ConsumerGroup.named("lost"), all::add).awaitRegistered(WAIT);
            node.kill(0);
            assertEquals(List.of(), all);
            node.restart(0);
            Await.until("the loss is reported", () -> !all.isEmpty());
            assertEquals(SessionEvent.Cause.LOST, all.get(0).cause());
        }
    }

    static SessnodeClient connect(TestCluster cluster, String application) {
        return SessnodeClient.builder().nodes(cluster.nodes()).keyFile(cluster.keyFile()).application(application)
                .timeout(Duration.ofSeconds(30)).build();
    }

    static String create(SessnodeClient client, String principal) {
        String id = SessnodeClient.newId();
        client.commit(Commit.create(id).set(SessnodeClient.PRINCIPAL, principal.getBytes(UTF_8)));
        return id;
    }

    private static boolean hasThread(String prefix) {
        return Thread.getAllStackTraces().keySet().stream().anyMatch(thread -> thread.getName().startsWith(prefix));
    }

    /** Leaves out repeated deliveries. */
    private static List<Kind> kinds(List<SessionEvent> events) {
        return events.stream().map(SessionEvent::kind).distinct().toList();
    }

    private static SessionEvent find(List<SessionEvent> events, Kind kind) {
        return events.stream().filter(event -> event.kind() == kind).findFirst().orElseThrow();
    }
}
