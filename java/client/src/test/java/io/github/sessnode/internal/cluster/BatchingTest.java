package io.github.sessnode.internal.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class BatchingTest {
    private final Batching batching = new Batching();

    @Test
    void requestIsLeftOnlyToAThreadThatWakesWithinAMillisecond() {
        batching.tick(1_000);
        assertEquals(1, batching.prepareSleep(10, 100));
        assertTrue(batching.leavesWrite(100));

        batching.tick(1);
        assertEquals(10, batching.prepareSleep(10, 100));
        assertFalse(batching.leavesWrite(100));
        batching.wake();
        assertTrue(batching.leavesWrite(1));
    }

    @Test
    void threadThatExpectsFewRepliesSleepsLongAndIsLeftNothing() {
        batching.tick(1_000);
        assertEquals(10, batching.prepareSleep(10, 1));
        assertFalse(batching.leavesWrite(100));
    }

    @Test
    void requestsThatAreNotWrittenPromiseNoReply() {
        batching.tick(1_000);
        batching.prepareSleep(10, 100);
        assertFalse(batching.leavesWrite(Batching.WRITTEN_CALLS_MIN));
        assertTrue(batching.leavesWrite(Batching.WRITTEN_CALLS_MIN + 1));
        assertFalse(batching.leavesWrite(Batching.WRITTEN_CALLS_MIN + 1));
        batching.prepareSleep(10, 100);
        assertTrue(batching.leavesWrite(Batching.WRITTEN_CALLS_MIN + 1));
    }
}
