package io.github.sessnode.internal.web;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LogLimitTest {
    @Test
    void manySubjectsSlowTheWarningsDownButDoNotEndThem() {
        LogLimit limit = new LogLimit();
        for (int i = 0; i < 1_000; i++) {
            assertTrue(limit.allowsWarning("cause " + i));
            assertFalse(limit.allowsWarning("cause " + i));
        }
        assertTrue(limit.allowsWarning("another cause"));
        assertFalse(limit.allowsWarning("yet another cause"));
    }
}
