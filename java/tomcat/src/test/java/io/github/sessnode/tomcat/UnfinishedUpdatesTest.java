package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.example.Batches;
import com.example.Guard;
import com.example.Jobs;
import com.example.Ledger;
import io.github.sessnode.internal.locks.LockFrames;
import io.github.sessnode.internal.locks.Workers;
import io.github.sessnode.testing.Await;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.io.PrintWriter;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Neither the CPU times nor the locks of the requests show who is updating an object, so the code of the threads has to. */
final class UnfinishedUpdatesTest {
    private static final Site SITE = Site.of("unfinished");

    private final Visitor visitor = SITE.visitor().set(A, "ledger", new Ledger());
    private final Pause halfway = new Pause();

    @AfterAll
    static void stop() {
        SITE.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"FLAG", "EXECUTOR"})
    void bookingIsNotStoredWithHalfOfTheNext(Guard guard) {
        OpenRequest first = new OpenRequest(visitor, A);
        first.run((request, response) -> guard.book(request.getSession(), () -> { }));
        var second = visitor.start(A, (request, response) -> guard.book(request.getSession(), halfway::hold));
        halfway.awaitReached();
        first.finish();
        assertEquals("0/0, then 2/2", storedAround(second, "ledger"));
    }

    @Test
    void workerOfASuspendedRequestIsRespected() {
        OpenRequest writer = new OpenRequest(visitor.set(A, "cart", new ArrayList<>(List.of("old"))), A);
        writer.run((request, response) -> Site.cart(request.getSession()).add("more"));
        String query = Site.query((request, response) -> {
            AsyncContext async = request.startAsync();
            Runnable task = Batches.replacing(Site.cart(request.getSession()), halfway::hold);
            CompletableFuture.runAsync(task, Server.JOBS).thenRun(async::complete);
            return null;
        });
        var replacing = visitor.send(visitor.request(A, "/page" + query).POST(HttpRequest.BodyPublishers.noBody()));
        halfway.awaitReached();
        writer.finish();
        assertEquals("[old], then [new]", storedAround(replacing, "cart"));
    }

    @ParameterizedTest
    @EnumSource(names = {"OWN_LOCK", "DATABASE_ROW", "STATIC_LOCK"})
    @Tag("slow")
    void loopThatWasSeenToReadMayWriteAtTheSameLine(Guard guard) {
        Pause reading = new Pause();
        Iterator<Pause> pauses = List.of(reading, halfway).iterator();
        var booking = visitor.start(A, (request, response) -> guard.hold(request.getSession(),
                () -> Batches.bookInRounds(ledgerOf(request), () -> pauses.next().hold())));
        reading.awaitReached();
        visitor.run(A, (request, response) -> {
            ledgerOf(request);
            reading.resume();
            halfway.awaitReached();
            return null;
        });
        assertEquals("0/0, then 1/1", storedAround(booking, "ledger"));
    }

    @ParameterizedTest
    @EnumSource(names = {"SESSION", "LOCK_IN_OBJECT", "TRANSIENT_LOCK"})
    @Tag("slow")
    void jobThatWasGivenTheObjectIsRespected(Guard guard) {
        List<CompletableFuture<?>> jobs = new CopyOnWriteArrayList<>();
        visitor.change(A, session -> {
            Ledger ledger = (Ledger) session.getAttribute("ledger");
            jobs.add(CompletableFuture.runAsync(() -> guard.hold(session, ledger, () -> ledger.book(halfway::hold)), Server.JOBS));
            halfway.awaitReached();
        }).get(A, "ledger");
        var stored = jobs.get(0).thenRun(() -> Await.until("the booking is stored", () -> !visitor.get(B, "ledger").equals("0/0")));
        assertEquals("0/0, then 1/1", storedAround(stored, "ledger"));
    }

    @Test
    void answerIsStoredAlthoughACatchBlockCouldStillWrite() {
        var paying = visitor.start(A, (request, response) -> {
            response.setStatus(202);
            PrintWriter out = response.getWriter();
            Jobs.pay(ledgerOf(request), () -> {
                out.flush();
                halfway.hold();
            });
            return null;
        });
        assertEquals("1/0, then 1/0", storedAround(paying, "ledger"));
    }

    @Test
    void lambdaThatHasEndedIsNoWorker() {
        var waiting = visitor.start(A, (request, response) -> Batches.bookAndWait(ledgerOf(request), halfway::hold));
        halfway.awaitReached();
        visitor.change(A, session -> Guard.OBJECT.book(session, () -> { }));
        assertEquals("2/2, then 2/2", storedAround(waiting, "ledger"));
    }

    @ParameterizedTest
    @EnumSource(names = {"SESSION", "OBJECT", "STATIC_LOCK", "DATABASE_ROW"})
    void answerInTheMiddleOfAnUpdateLeavesItToTheEnd(Guard guard) {
        var booking = visitor.start(A, (request, response) -> {
            response.setStatus(202);
            PrintWriter out = response.getWriter();
            return guard.book(request.getSession(), () -> {
                out.flush();
                halfway.hold();
            });
        });
        assertEquals("0/0, then 1/1", storedAround(booking, "ledger"));
    }

    @Test
    @Tag("slow")
    void busyExportUnderAMonitorDoesNotHoldBackAChange() throws InterruptedException {
        visitor.set(A, "cart", new CopyOnWriteArrayList<>());
        CountDownLatch started = new CountDownLatch(60);
        CountDownLatch done = new CountDownLatch(1);
        var export = visitor.start(A, (request, response) -> Batches.export(Site.cart(request.getSession()), started, done));
        started.await();
        visitor.change(A, session -> Site.cart(session).add("tea"));
        String during = visitor.get(B, "cart");
        done.countDown();
        export.join();
        assertEquals("[tea]", during);
    }

    @Test
    void lockOfARequestThatLacksTheObjectDoesNotHoldBackAChange() {
        var other = visitor.start(A, (request, response) -> Guard.SESSION.hold(request.getSession(), null, halfway::hold));
        halfway.awaitReached();
        visitor.change(A, session -> Guard.OBJECT.book(session, () -> { }));
        assertEquals("1/1, then 1/1", storedAround(other, "ledger"));
    }

    @Test
    void anotherUsersJobDoesNotHoldBackAChangeBesideALongPoll() {
        CompletableFuture<AsyncContext> poll = new CompletableFuture<>();
        var answer = visitor.start(A, (request, response) -> {
            ledgerOf(request);
            Thread.sleep(100); // Requests that arrive together are suspect.
            poll.complete(request.startAsync());
            return null;
        });
        poll.join();
        var job = CompletableFuture.runAsync(() -> new Ledger().book(halfway::hold), Server.JOBS);
        halfway.awaitReached();
        visitor.change(A, session -> Guard.OBJECT.book(session, () -> { }));
        assertEquals("1/1, then 1/1", storedAround(job, "ledger"));
        poll.join().complete();
        answer.join();
    }

    @Test
    @Tag("slow")
    void threadThatHasGoneOnToAnotherSessionDoesNotHoldBackAChange() {
        HttpSession own = SITE.manager(A).findSession(visitor.cookie).getSession();
        HttpSession other = SITE.manager(A).findSession(SITE.visitor().set(A, "ledger", new Ledger()).cookie).getSession();
        var jobs = CompletableFuture.runAsync(() -> {
            Guard.STATIC_LOCK.book(own, () -> { });
            Guard.STATIC_LOCK.book(other, halfway::hold);
        }, Server.JOBS);
        halfway.awaitReached();
        visitor.change(A, session -> Guard.OBJECT.book(session, () -> { }));
        assertEquals("2/2, then 2/2", storedAround(jobs, "ledger"));
    }

    @Test
    @Tag("slow")
    void jobThatUsesTwoSessionsIsRespectedInTheFirst() {
        HttpSession own = SITE.manager(A).findSession(visitor.cookie).getSession();
        HttpSession other = SITE.manager(A).findSession(SITE.visitor().set(A, "ledger", new Ledger()).cookie).getSession();
        var job = CompletableFuture.runAsync(() -> Batches.transfer(own, other, halfway::hold), Server.JOBS);
        halfway.awaitReached();
        visitor.get(A, "ledger");
        assertEquals("0/0, then 1/1", storedAround(job, "ledger"));
    }

    @Test
    void newValueIsStoredAlthoughAJobHoldsItsLock() {
        Ledger ledger = new Ledger();
        var job = CompletableFuture.runAsync(() -> Guard.LOCK_IN_OBJECT.hold(null, ledger, halfway::hold), Server.JOBS);
        halfway.awaitReached();
        visitor.set(A, "new", ledger);
        assertEquals("0/0, then 0/0", storedAround(job, "new"));
    }

    @Test
    void jobThatSetsAnObjectForWhichItNeverAskedIsWarned() {
        List<String> warnings = new CopyOnWriteArrayList<>();
        Logger log = Logger.getLogger(SITE.context(A).getLogName());
        log.setLevel(Level.WARNING);
        log.setFilter(record -> !warnings.add(record.getMessage()));
        try {
            Ledger given = new Ledger();
            HttpSession kept = SITE.manager(A).findSession(visitor.set(A, "given", given).cookie).getSession();
            kept.setAttribute("ledger", kept.getAttribute("ledger"));
            kept.setAttribute("given", given);
        } finally {
            log.setLevel(null);
            log.setFilter(null);
        }
        assertEquals(List.of(true), warnings.stream().filter(text -> text.contains("getAttribute")).map(text -> text.contains("\"given\""))
                .toList(), warnings::toString);
    }

    @Test
    @EnabledIfSystemProperty(named = "tomcat.test.virtual", matches = "true")
    void warningNamesTheOptionWithoutWhichVirtualThreadsAreHidden() {
        List<String> warnings = new ArrayList<>();
        new Workers(new LockFrames(getClass().getClassLoader(), null, List::of), warnings::add).current();
        boolean isOpen = Thread.class.getModule().isOpen("java.lang", Workers.class.getModule());
        assertEquals(isOpen ? List.of() : List.of(true), warnings.stream().map(text -> text.contains("--add-opens")).toList());
    }

    private static Ledger ledgerOf(HttpServletRequest request) {
        return (Ledger) request.getSession().getAttribute("ledger");
    }

    /** Returns what the other server sees while the work is halfway, and after it. */
    private String storedAround(CompletableFuture<?> work, String name) {
        return halfway.around(work, () -> visitor.get(B, name));
    }
}
