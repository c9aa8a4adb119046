package io.github.sessnode.internal.attributes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.Waits;
import io.github.sessnode.testing.Await;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares what a stack tells about locks with the JVM's own list of them. */
final class LockFramesTest {
    private static final File CLASSES = new File("target/test-classes");

    @ParameterizedTest
    @ValueSource(strings = {"beforeLock", "underLock", "afterLock", "beforeInnerLock", "underForeignLock", "inQueueUnderLock",
        "onCondition", "onConditionUnderOuterLock"})
    @SuppressWarnings("deprecation") // The replacement of getId needs Java 19.
    void agreesWithTheJvm(String method) throws InterruptedException {
        Thread thread = new Thread(new FutureTask<>(() -> Waits.class.getMethod(method).invoke(new Waits())));
        thread.start();
        try {
            Await.until("the thread waits", () -> thread.getState() == Thread.State.WAITING);
            boolean want = ManagementFactory.getThreadMXBean().getThreadInfo(new long[] {thread.getId()}, false, true)[0]
                    .getLockedSynchronizers().length > 0;
            assertEquals(want, LockFrames.mayHoldLock(thread, null));
            thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
            assertEquals(want, LockFrames.mayHoldLock(thread, CLASSES), "with a class that the loader does not know, like that of a JSP");
        } finally {
            thread.interrupt();
            thread.join();
        }
    }

    @Test
    void writeLockIsSeenWithoutItsPair() throws InterruptedException {
        Lock lock = new ReentrantReadWriteLock().writeLock();
        assertFalse(Locks.isTaken(lock));
        Thread thread = new Thread(lock::lock);
        thread.start();
        thread.join();
        assertTrue(Locks.isTaken(lock));
    }

    @Test
    void truncatedClassFileIsRefused() throws IOException {
        byte[] file = Files.readAllBytes(new File(CLASSES, "io/github/sessnode/Waits.class").toPath());
        for (int size = 0; size < file.length * 9 / 10; size++) { // The class's own attributes, at the end, are not read.
            byte[] part = Arrays.copyOf(file, size);
            assertThrows(IOException.class, () -> new LockCalls(part));
        }
    }
}
