package io.github.sessnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class RequestStatisticsTest {
    private final AtomicLong now = new AtomicLong(-5);
    private final RequestStatistics statistics = new RequestStatistics(now::get);

    @Test
    void totalsStayAndTheMaximumIsForgotten() {
        statistics.measure(() -> pass(3));
        pass(60);
        statistics.measure(() -> pass(1));
        assertEquals(Duration.ofSeconds(3), statistics.recentMaxTime());
        pass(60);
        assertEquals(Duration.ofSeconds(1), statistics.recentMaxTime());
        assertEquals(Duration.ofSeconds(4), statistics.totalTime());
        assertEquals(2, statistics.count());
    }

    @Test
    void anOutageLastsUntilASuccessOrTenSeconds() {
        failWith(new SessionEndedException("gone", SessionEndedException.Reason.EXPIRED));
        failWith(new LimitException("too large"));
        assertNull(statistics.recentOutage());
        failWith(new UnavailableException("full", false, null));
        assertEquals("full", statistics.recentOutage());
        statistics.measure(() -> pass(1));
        assertNull(statistics.recentOutage());
        failWith(new UnavailableException("full", false, null));
        pass(10);
        assertNull(statistics.recentOutage());
        assertEquals(3, statistics.failures());
    }

    private long pass(int seconds) {
        return now.addAndGet(Duration.ofSeconds(seconds).toNanos());
    }

    private void failWith(SessnodeException failure) {
        assertThrows(failure.getClass(), () -> statistics.measure(() -> {
            throw failure;
        }));
    }
}
