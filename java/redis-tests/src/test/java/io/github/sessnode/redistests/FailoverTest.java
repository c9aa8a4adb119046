package io.github.sessnode.redistests;

import static io.github.sessnode.redistests.Site.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.github.sessnode.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Visitors of the three libraries fill their carts while a node is killed. With so many sessions, it is the primary of some. */
class FailoverTest {
    private static final List<Library> LIBRARIES = List.of(Library.SPRING, Library.SPRING_INDEXED, Library.REDISSON);
    private static final int VISITORS = 12;

    private final List<Shopper> staying = new ArrayList<>();
    private final List<Shopper> gone = new ArrayList<>();
    private final List<String> failures = new CopyOnWriteArrayList<>();

    @Test
    void nothingAcknowledgedIsLost(@TempDir Path directory) throws Exception {
        run(directory);
    }

    /** Commands wait 5 s for a failover, which a busy machine may exceed. */
    @Test
    @Tag("slow")
    void noRequestFails(@TempDir Path directory) throws Exception {
        run(directory);
        assertEquals(List.of(), failures);
    }

    private void run(Path directory) throws Exception {
        assumeFalse(Store.IS_REDIS, "one Redis has no failover");
        Store store = Store.forFailover(directory);
        try {
            for (Library library : LIBRARIES) {
                logIn(store.site(library));
            }
            store.cluster.awaitSafe();
            shopDuring(() -> store.cluster.kill(2));

            for (Shopper shopper : staying) {
                shopper.hasAllItems();
            }
            for (Shopper shopper : gone) {
                for (Server server : shopper.site.both()) {
                    eventually(Shop.NOBODY, () -> shopper.visitor.copy().attempt(server, "/show"));
                }
            }
            Site indexed = store.site(Library.SPRING_INDEXED);
            Set<String> ids = staying.stream().filter(s -> s.site == indexed).map(s -> s.id).collect(Collectors.toSet());
            assertEquals(ids, indexed.b().indexedRepository().findByPrincipalName("ann").keySet());
            awaitEvents(indexed);
        } finally {
            store.stop();
        }
    }

    private void logIn(Site site) {
        for (int i = 0; i < VISITORS; i++) {
            staying.add(new Shopper(site));
            Shopper leaving = new Shopper(site);
            leaving.visitor.copy().get(site.b(), "/logout");
            gone.add(leaving);
        }
    }

    /** Each visitor adds items before, during and after the fault. */
    private void shopDuring(Runnable fault) throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        ExecutorService pool = Executors.newCachedThreadPool();
        List<Future<?>> loops = new ArrayList<>();
        try {
            for (Library library : LIBRARIES) {
                List<Shopper> shoppers = staying.stream().filter(s -> s.site.library() == library).toList();
                loops.add(pool.submit(() -> {
                    for (int i = 0; !done.get(); i++) {
                        shoppers.get(i % VISITORS).add(i / VISITORS);
                    }
                }));
            }
            awaitMoreItems(1);
            fault.run();
            awaitMoreItems(3);
        } finally {
            done.set(true);
            pool.shutdown();
            for (Future<?> loop : loops) {
                loop.get();
            }
        }
    }

    private void awaitMoreItems(int count) {
        int[] before = staying.stream().mapToInt(s -> s.items.size()).toArray();
        for (int i = 0; i < before.length; i++) {
            Shopper shopper = staying.get(i);
            int want = before[i] + count;
            Await.until("a visitor has more items", () -> shopper.items.size() >= want);
        }
    }

    /** A failover may lose events, so this logs visitors in and out until both servers have heard of one. */
    private static void awaitEvents(Site site) {
        List<String> sent = new ArrayList<>();
        Await.until("events arrive again", () -> {
            Visitor visitor = new Visitor();
            sent.add("deleted " + visitor.attempt(site.a(), "/login?bob") + " bob");
            visitor.attempt(site.b(), "/logout");
            return site.both().stream().allMatch(server -> sent.stream().anyMatch(server.events::contains));
        });
    }

    private final class Shopper {
        final Site site;
        final Visitor visitor = new Visitor();
        final String id;
        final List<String> items = new CopyOnWriteArrayList<>(); // those that were acknowledged

        Shopper(Site site) {
            this.site = site;
            id = visitor.get(site.a(), "/login?ann");
        }

        void add(int round) {
            String item = "(" + round + ")";
            String reply = visitor.copy().attempt(site.both().get(round % 2), "/add?" + item);
            if (reply.equals(id)) {
                items.add(item);
            } else {
                failures.add(site.library() + ": " + reply);
            }
        }

        void hasAllItems() throws InterruptedException {
            for (Server server : site.both()) {
                eventually(List.of(), () -> {
                    String page = visitor.copy().attempt(server, "/show");
                    return items.stream().filter(item -> !page.contains(item)).toList();
                });
            }
        }
    }
}
