package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.example.Batches;
import com.example.Guard;
import com.example.Import;
import com.example.Jobs;
import com.example.Ledger;
import io.github.sessnode.internal.locks.LockFrames;
import io.github.sessnode.internal.locks.Sighting;
import io.github.sessnode.internal.locks.Workers;
import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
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
        var starting = start("/page/starting", (request, response) -> startJob(bookingOfGivenLedger(request.getSession(), guard)));
        halfway.awaitReached();
        Thread.sleep(400); // A request that waited only briefly would have committed by now.
        visitor.get(A, "ledger");
        assertEquals("0/0, then 1/1", storedAround(starting));
    }

    @ParameterizedTest
    @EnumSource(names = {"OBJECT", "LOCK_OF_SERVICE"})
    void flushDoesNotWaitForAJobThatMayNeedTheStream(Guard guard) {
        CompletableFuture<Boolean> flushed = new CompletableFuture<>();
        var streaming = start("/page/stream", (request, response) -> {
            var job = startJob(bookingOfGivenLedger(request.getSession(), guard));
            response.flushBuffer();
            flushed.complete(true);
            return job.join();
        });
        boolean isPrompt = flushed.completeOnTimeout(false, 4, TimeUnit.SECONDS).join();
        assertEquals("0/0, then 1/1", storedAround(streaming));
        assertTrue(isPrompt);
    }

    @Test
    void newValueWaitsForTheJobThatFillsIt() throws InterruptedException {
        assertEquals("0/0, then 1/1", storedAroundNewLedger("/page/new"));
    }

    @Test
    @Tag("slow")
    void oneSlowJobDoesNotEndTheWaitsForNewValues() throws InterruptedException {
        Pause slow = new Pause();
        startFilling("/page/cold", "first", slow).join();
        slow.resume();
        awaitRest(() -> !slow.isParked());
        assertEquals("0/0, then 1/1", storedAroundNewLedger("/page/cold"));
    }

    private String storedAroundNewLedger(String path) throws InterruptedException {
        var starting = startFilling(path, "ledger", halfway);
        halfway.awaitReached();
        Thread.sleep(200); // A request that did not wait would have committed by now.
        return storedAround(starting);
    }

    private CompletableFuture<?> startFilling(String path, String name, Pause pause) {
        return start(path, (request, response) -> {
            HttpSession session = request.getSession();
            Ledger fresh = new Ledger();
            startJob(Jobs.booking(fresh, pause::hold), pause);
            session.setAttribute(name, fresh);
            return null;
        });
    }

    @Test
    @Tag("slow")
    void jobThatOutlastsTheWaitIsLeftToStoreItsUpdate() {
        CompletableFuture<CompletableFuture<?>> job = new CompletableFuture<>();
        start("/page/long", (request, response) -> job.complete(startJob(bookingOfGivenLedger(request.getSession(), Guard.STATIC_LOCK))))
                .join();
        visitor.get(A, "ledger");
        assertEquals("0/0, then 1/1", storedAround(job.join()));
    }

    @Test
    void updateThatACatchBlockMayBalanceIsUnfinished() throws InterruptedException {
        Ledger ledger = givenLedger();
        assertEquals("0/0, then 1/1", readAround(startJob(() -> Jobs.pay(ledger, () -> {
            halfway.hold();
            throw new IllegalStateException("declined");
        }))));
    }

    @Test
    void updateByReflectionIsRespected() throws InterruptedException {
        Ledger ledger = givenLedger();
        assertEquals("0/0, then 1/1", readAround(startJob(() -> Jobs.bookByReflection(ledger, halfway::hold))));
    }

    @Test
    void jobIsRespectedAfterItsPreparationHasUsedUpTheLooks() {
        Ledger ledger = givenLedger();
        Visitor other = SITE.visitor().set(A, "cart", new ArrayList<>());
        Runnable preparation = () -> IntStream.range(0, 60).forEach(item -> other.change(A, session -> Site.cart(session).add(item)));
        var job = CompletableFuture.runAsync(() -> Jobs.bookLater(ledger, preparation, halfway::hold), Server.JOBS);
        assertEquals("0/0, then 1/1", readAround(job));
    }

    @Test
    void threadThatWasMadeForAnotherUserDoesNotDelayARequest() throws Exception {
        Pause writing = new Pause();
        var writer = start("/page/unrelated", (request, response) -> Guard.OBJECT.book(request.getSession(), writing::hold));
        writing.awaitReached();
        var job = startAnotherUsersJob();
        writing.resume();
        boolean isPrompt = writer.thenApply(response -> true).completeOnTimeout(false, 4, TimeUnit.SECONDS).join();
        assertEquals("1/1, then 1/1", storedAround(job));
        assertTrue(isPrompt);
    }

    @Test
    @Tag("slow")
    void pageThatChangesObjectsItselfKeepsItsChangeBesideALongJobOfAPool() throws InterruptedException {
        start("/page/writer", (request, response) -> Guard.OBJECT.book(request.getSession(), () -> { })).join();
        Pause writing = new Pause();
        var writer = start("/page/writer", (request, response) -> Guard.OBJECT.book(request.getSession(), writing::hold));
        writing.awaitReached();
        ExecutorService pool = Executors.newSingleThreadExecutor();
        var job = CompletableFuture.runAsync(Jobs.booking(new Ledger(), halfway::hold), pool);
        pool.shutdown();
        awaitRest(halfway::isParked);
        writing.resume();
        writer.join();
        assertEquals("2/2, then 2/2", storedAround(job));
    }

    @Test
    @Tag("slow")
    void pageWaitsLongOnlyOnceForOtherUsersJobsAfterAChangeWithoutSetAttribute() throws InterruptedException {
        Ledger ledger = givenLedger();
        var job = startAnotherUsersJob();
        List<String> waited = new ArrayList<>();
        for (int round = 0; round < 2; round++) {
            ledger.book(() -> { });
            long startNanos = System.nanoTime();
            start("/page/after", (request, response) -> Guard.OBJECT.book(request.getSession(), () -> { })).join();
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            waited.add(millis > 4_000 ? "long" : millis >= 250 ? "briefly" : "not at all");
        }
        assertEquals("4/4, then 4/4", storedAround(job));
        assertEquals(List.of("long", "briefly"), waited);
    }

    @Test
    void changeIsStoredAlthoughOneOfItsSuspectsIsAlwaysBusy() throws InterruptedException {
        givenLedger().book(() -> { });
        Pause first = new Pause();
        Pause between = new Pause();
        Pause second = new Pause();
        var twice = startJob(() -> Jobs.bookTwice(new Ledger(), first::hold, between::hold, second::hold), first);
        var once = startAnotherUsersJob();
        visitor.get(A, "ledger");
        first.resume();
        awaitRest(between::isParked);
        visitor.get(A, "ledger");
        between.resume();
        awaitRest(second::isParked);
        halfway.resume();
        once.join();
        visitor.get(A, "ledger");
        assertEquals("1/1, then 1/1", second.around(twice, () -> visitor.get(B, "ledger")));
    }

    @Test
    void jobThatHasFreedItsLockMayBeInALaterUpdate() throws InterruptedException {
        Workers workers = new Workers(new LockFrames(Jobs.class.getClassLoader(), null, List::of), problem -> { });
        Pause between = new Pause();
        Thread job = new Thread(() -> Jobs.bookTwice(new Ledger(), halfway::hold, between::hold, () -> { }));
        job.start();
        awaitRest(halfway::isParked);
        Sighting first = workers.current().all().stream().filter(sighting -> sighting.thread() == job).findAny().orElseThrow();
        boolean during = first.mayBeInLaterStep();
        halfway.resume();
        awaitRest(between::isParked);
        workers.lookAgain(List.of(first));
        boolean after = first.mayBeInLaterStep();
        between.resume();
        job.join();
        assertEquals(List.of(false, true), List.of(during, after));
    }

    @Test
    void anotherUsersJobThatStartsDuringARequestDoesNotHoldBackItsChange() throws InterruptedException {
        OpenRequest writer = new OpenRequest(visitor, A);
        writer.run((request, response) -> Guard.OBJECT.book(request.getSession(), () -> { }));
        var job = startAnotherUsersJob();
        writer.finish();
        assertEquals("1/1, then 1/1", storedAround(job));
    }

    @Test
    void anotherUsersJobDoesNotMakeAWriterOfAJobThatOnlyHoldsTheLock() throws InterruptedException {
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
            Ledger given = givenLedger();
            pool.execute(() -> Guard.STATIC_MONITOR.hold(null, null, () -> given.book(
                    () -> assertThrows(InterruptedException.class, () -> Thread.sleep(120_000)))));
            awaitRest(() -> given.toString().equals("1/0") && thread.getState() == Thread.State.TIMED_WAITING);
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

    /** The manager learns about each path, so tests that depend on that have their own. */
    private CompletableFuture<?> start(String path, Site.Action page) {
        return visitor.send(visitor.request(A, path + Site.query(page)));
    }

    private Ledger givenLedger() {
        CompletableFuture<Ledger> given = new CompletableFuture<>();
        visitor.change(A, session -> given.complete((Ledger) session.getAttribute("ledger")));
        return given.join();
    }

    /** Returns what the other server sees after a request has read the ledger, during a job and after it. */
    private String readAround(CompletableFuture<?> job) {
        return halfway.around(job, () -> {
            visitor.get(A, "ledger");
            return visitor.get(B, "ledger");
        });
    }

    private Runnable bookingOfGivenLedger(HttpSession session, Guard guard) {
        Ledger ledger = (Ledger) session.getAttribute("ledger");
        return () -> guard.hold(session, ledger, () -> {
            ledger.book(halfway::hold);
            session.setAttribute("ledger", ledger);
        });
    }

    private CompletableFuture<?> startAnotherUsersJob() throws InterruptedException {
        return startJob(Jobs.booking(new Ledger(), halfway::hold));
    }

    private CompletableFuture<?> startJob(Runnable task) throws InterruptedException {
        return startJob(task, halfway);
    }

    /** Runs a job on a thread of its own, and returns once it rests at a pause. */
    private static CompletableFuture<?> startJob(Runnable task, Pause pause) throws InterruptedException {
        var job = CompletableFuture.runAsync(task, Server.JOBS);
        awaitRest(pause::isParked);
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
