package io.github.sessnode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.internal.cluster.Rig;
import io.github.sessnode.internal.codec.Status;
import io.github.sessnode.internal.events.Listing;
import io.github.sessnode.testing.TestCluster;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LogoutsTest {
    private static final int IDS = 1 << 4;
    private static final int MEMBER_MISSING = 1 << 3;

    private final SessnodeClient client = EventsTest.connect(TestCluster.shared(), "logouts-" + UUID.randomUUID());

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void endsAndCountsOnlyTheUsersSessions() {
        List.of(SessnodeClient.newId(), SessnodeClient.newId(), "former:copy").forEach(id -> create(id, "ann"));
        String other = create(SessnodeClient.newId(), "bob").id();
        assertEquals(2, client.destroySessionsOf("ann"));
        assertEquals(0, client.destroySessionsOf("ann"));
        assertThrows(SessionEndedException.class, () -> client.peek("former:copy"));
        assertEquals(List.of(other), client.sessionsOf("bob"));
    }

    @Test
    void sessionThatHasEndedSinceTheListingIsNotCounted() throws Exception {
        var listings = List.of(listing(0, SessnodeClient.newId()), listing(0), listing(0)).iterator();
        assertEquals(0, Logouts.ofUser(client, listings::next));
    }

    @Test
    void endsASessionThatOneListingHasMissed() throws Exception {
        String moved = create(SessnodeClient.newId(), "ann").id();
        var listings = List.of(listing(0), listing(0, moved), listing(0), listing(0)).iterator();
        assertEquals(1, Logouts.ofUser(client, listings::next));
        assertThrows(SessionEndedException.class, () -> client.peek(moved));
    }

    @Test
    void failsIfSessionsMayRemain() throws Exception {
        Listing neverEmpty = listing(0, SessnodeClient.newId());
        assertTrue(assertThrows(UnavailableException.class, () -> Logouts.ofUser(client, () -> neverEmpty)).getMessage()
                .contains("new session ids"));

        String visible = create(SessnodeClient.newId(), "ann").id();
        var partial = List.of(listing(MEMBER_MISSING, visible), listing(MEMBER_MISSING), listing(MEMBER_MISSING)).iterator();
        assertTrue(assertThrows(UnavailableException.class, () -> Logouts.ofUser(client, partial::next)).getMessage()
                .contains("ended 1 sessions, but a cluster member is unreachable"));
    }

    @Test
    void followsANewIdAndSparesAnUnrelatedSessionWithTheSameTag() {
        SessionVersion held = create(SessnodeClient.newId(), "ann");
        String unrelated = create(SessnodeClient.newIdFor(held.id()), "bob").id();
        client.commit(Commit.update(held).renew(SessnodeClient.newIdFor(held.id())));
        client.destroyRenewed(held, SessnodeClient.PRINCIPAL);
        assertEquals(List.of(), client.sessionsOf("ann"));
        assertEquals(List.of(unrelated), client.sessionsOf("bob"));
    }

    private SessionVersion create(String id, String user) {
        return client.commit(Commit.create(id).set(SessnodeClient.PRINCIPAL, user.getBytes(UTF_8))).version();
    }

    /** Returns the listing of a scripted node that answers with these ids and these bits in the field more. */
    private static Listing listing(int more, String... ids) throws Exception {
        try (Rig rig = new Rig()) {
            CompletableFuture<Listing> listing = CompletableFuture.supplyAsync(() -> Listing.of(rig.cluster, List.of("ann")));
            rig.primary.reply(rig.primary.take(), Status.OK, IDS, out -> {
                out.uvarint(ids.length);
                List.of(ids).forEach(out::text);
                out.u8(more);
            });
            return listing.join();
        }
    }
}
