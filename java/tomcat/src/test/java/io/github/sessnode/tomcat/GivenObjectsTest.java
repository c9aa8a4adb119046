package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.example.Batches;
import com.example.Guard;
import com.example.Import;
import com.example.Ledger;
import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpSession;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A job that never asks the session for an object has to be found among all threads, without harm to other users. */
final class GivenObjectsTest {
    private static final Site SITE = Site.of("given");

    private final Visitor visitor = SITE.visitor().set(A, "ledger", new Ledger());
    private final Pause halfway = new Pause();

    @AfterAll
    static void stop() {
        SITE.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"STATIC_MONITOR", "LOCK_OF_SERVICE", "SEMAPHORE", "DATABASE_ROW", "SPRING_TRANSACTION", "FLAG"})
    void readerDoesNotStoreHalfOfAJobThatWasGivenTheObject(Guard guard) throws InterruptedException {
        CompletableFuture<Runnable> task = new CompletableFuture<>();
        visitor.change(A, session -> task.complete(bookingOfGivenLedger(session, guard)));
        var job = startJob(task.join());
        Stream.generate(() -> visitor.start(A, (request, response) -> request.getSession().getAttribute("ledger")))
                .limit(4).toList().forEach(CompletableFuture::join);
        assertEquals("1/0", visitor.get(A, "ledger"));
        assertEquals("0/0, then 1/1", storedAround(job));
    }

    @ParameterizedTest
    @EnumSource(names = {"LOCK_OF_SERVICE", "SPRING_TRANSACTION"})
    void requestWaitsForTheUpdateOfTheJobThatItStarts(Guard guard) throws InterruptedException {
        String query = Site.query((request, response) -> startJob(bookingOfGivenLedger(request.getSession(), guard)));
        var starting = visitor.send(visitor.request(A, "/page/starting" + query));
        halfway.awaitReached();
        Thread.sleep(400); // A request that waited only briefly would have committed by now.
        visitor.get(A, "ledger");
        assertEquals("0/0, then 1/1", storedAround(starting));
    }

    @Test
    @Tag("slow")
    void anotherUsersJobThatStartsDuringARequestOnlyDelaysIt() throws InterruptedException {
        OpenRequest writer = new OpenRequest(visitor, A);
        writer.run((request, response) -> Guard.OBJECT.book(request.getSession(), () -> { }));
        var job = startAnotherUsersJob();
        writer.finish();
        assertEquals("1/1, then 1/1", storedAround(job));
    }

    @Test
    void anotherUsersJobDoesNotMakeAWriterOfAJobThatOnlyHoldsTheLock() throws InterruptedException {
        assumeFalse(Boolean.getBoolean("tomcat.test.virtual"), "a virtual thread may be the holder, and cannot be examined");
        var job = startAnotherUsersJob();
        Pause holding = new Pause();
        visitor.change(A, session -> {
            Ledger ledger = (Ledger) session.getAttribute("ledger");
            ledger.book(() -> { });
            Server.JOBS.execute(() -> Guard.LOCK_IN_OBJECT.hold(null, ledger, holding::hold));
            holding.awaitReached();
        });
        String stored = storedAround(job);
        holding.resume();
        assertEquals("1/1, then 1/1", stored);
    }

    @Test
    void jobThatGetsTwoSessionsAtOneLineIsRespectedInTheFirst() throws InterruptedException {
        HttpSession own = SITE.manager(A).findSession(visitor.cookie).getSession();
        HttpSession other = SITE.manager(A).findSession(SITE.visitor().set(A, "ledger", new Ledger()).cookie).getSession();
        var job = startJob(() -> Batches.bookInFirst(List.of(own, other), halfway::hold));
        visitor.get(A, "other");
        visitor.get(A, "ledger");
        assertEquals("0/0, then 1/1", storedAround(job));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anotherUsersJobDoesNotHoldBackWhatAWorkerChangesForTheRequest(boolean readsResult) throws InterruptedException {
        var job = startAnotherUsersJob();
        visitor.run(A, (request, response) -> {
            HttpSession session = request.getSession();
            CompletableFuture.runAsync(() -> Guard.OBJECT.book(session, () -> { }), Server.JOBS).join();
            return readsResult ? request.getSession().getAttribute("ledger") : null;
        });
        assertEquals("1/1, then 1/1", storedAround(job));
    }

    @Test
    void threadOfAForkJoinPoolIsNotTakenForIdleWhileItSleeps() throws InterruptedException {
        ForkJoinPool pool = new ForkJoinPool(1);
        try {
            Thread thread = CompletableFuture.supplyAsync(Thread::currentThread, pool).join();
            awaitRest(() -> LockSupport.getBlocker(thread) == pool);
            CompletableFuture<Ledger> given = new CompletableFuture<>();
            visitor.change(A, session -> given.complete((Ledger) session.getAttribute("ledger")));
            pool.execute(() -> Guard.STATIC_MONITOR.hold(null, null, () -> given.join().book(
                    () -> assertThrows(InterruptedException.class, () -> Thread.sleep(120_000)))));
            awaitRest(() -> given.join().toString().equals("1/0") && thread.getState() == Thread.State.TIMED_WAITING);
            assertEquals("1/0", visitor.get(A, "ledger"));
            assertEquals("0/0", visitor.get(B, "ledger"));
        } finally {
            pool.shutdownNow();
        }
    }

    @Test
    void progressThatNeedsNoLockReachesOtherServers() throws InterruptedException {
        Import progress = new Import();
        visitor.set(A, "import", progress);
        var job = startJob(() -> progress.run(halfway::hold));
        assertEquals("row 1 and row 1, then row 2 and row 2",
                halfway.around(job, () -> visitor.get(A, "import") + " and " + visitor.get(B, "import")));
    }

    private Runnable bookingOfGivenLedger(HttpSession session, Guard guard) {
        Ledger ledger = (Ledger) session.getAttribute("ledger");
        return () -> guard.hold(session, ledger, () -> {
            ledger.book(halfway::hold);
            session.setAttribute("ledger", ledger);
        });
    }

    private CompletableFuture<?> startAnotherUsersJob() throws InterruptedException {
        return startJob(() -> Guard.STATIC_MONITOR.hold(null, null, () -> new Ledger().book(halfway::hold)));
    }

    /** Runs a job on a platform thread, and returns once it rests halfway. */
    private CompletableFuture<?> startJob(Runnable task) throws InterruptedException {
        var job = CompletableFuture.runAsync(task, work -> new Thread(work, "Order-Poller").start());
        awaitRest(halfway::isParked);
        return job;
    }

    private static void awaitRest(BooleanSupplier rests) throws InterruptedException {
        Await.until("the thread rests", rests::getAsBoolean);
        Thread.sleep(15); // The manager's last census of the threads expires meanwhile.
    }

    private String storedAround(CompletableFuture<?> work) {
        return halfway.around(work, () -> visitor.get(B, "ledger"));
    }
}
