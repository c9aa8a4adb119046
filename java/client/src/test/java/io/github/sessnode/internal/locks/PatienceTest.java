package io.github.sessnode.internal.locks;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PatienceTest {
    private long nanos;
    private final Patience patience = new Patience(() -> nanos);

    @Test
    void twoSlowJobsEndTheWaitsForTenMinutes() {
        patience.noteStoredRegardless("POST/pay", true);
        assertTrue(patience.waits("POST/pay"));
        patience.noteStoredRegardless("POST/pay", true);
        nanos += TimeUnit.MINUTES.toNanos(9);
        assertFalse(patience.waits("POST/pay"));
        nanos += TimeUnit.MINUTES.toNanos(1);
        assertTrue(patience.waits("POST/pay"));
    }

    @Test
    void pageThatHasWaitedInVainStopsWaitingWhateverItsIds() {
        patience.noteWait("POST/orders/17/note", false);
        assertFalse(patience.waits("POST/orders/a9f3/note"));
        assertTrue(patience.waits("POST/orders/17/pay"));
    }

    @Test
    void pageThatStartsJobsToleratesFourWaitsInVain() {
        IntStream.range(0, 104).forEach(wait -> patience.noteWait("POST/pay", wait < 100));
        assertTrue(patience.waits("POST/pay"));
        patience.noteWait("POST/pay", false);
        assertFalse(patience.waits("POST/pay"));
    }

    @Test
    void longJobsCostNoCreditAndAShortOneRestoresTheFullWait() {
        IntStream.range(0, 10).forEach(job -> patience.noteOutlasted("POST/import"));
        assertTrue(patience.waits("POST/import") && patience.wasOutlasted("POST/import"));
        patience.noteWait("POST/import", true);
        assertFalse(patience.wasOutlasted("POST/import"));
    }

    @Test
    void allPagesCountAsWritersOnceThereAreTooMany() {
        patience.noteWriter("POST/cart/7");
        assertTrue(patience.isWriter("POST/cart/8"));
        assertFalse(patience.isWriter("POST/pay"));
        IntStream.range(0, 4_096).forEach(length -> patience.noteWriter("POST/wiki/" + "a".repeat(length)));
        assertTrue(patience.isWriter("POST/pay"));
    }

    @Test
    void waitThatHelpsMakesUpForParallelWaitsInVain() {
        IntStream.range(0, 4).forEach(wait -> patience.noteWait("POST/pay", wait == 3));
        assertTrue(patience.waits("POST/pay"));
    }

    @Test
    void pagesWhoseWaitsHelpDoNotKeepOthersFromWaiting() {
        IntStream.range(0, 5_000).forEach(length -> patience.noteWait("POST/export/" + "a".repeat(length), true));
        assertTrue(patience.waits("POST/pay"));
        patience.noteWait("POST/pay", false);
        assertFalse(patience.waits("POST/pay"));
    }

    @Test
    void pagesWithLongJobsKeepOthersFromWaitingForTenMinutes() {
        IntStream.range(0, 64).forEach(length -> patience.noteOutlasted("POST/import/" + "a".repeat(length)));
        assertFalse(patience.waits("POST/pay"));
        nanos += TimeUnit.MINUTES.toNanos(10);
        assertTrue(patience.waits("POST/pay"));
    }

    @Test
    void endlessPathsCauseALimitedNumberOfWaits() {
        patience.noteWait("POST/pay", true);
        IntStream.range(0, 64).forEach(length -> patience.noteWait("GET/wiki/" + "a".repeat(length), false));
        assertFalse(patience.waits("GET/wiki/b"));
        assertTrue(patience.waits("POST/pay"));
    }
}
