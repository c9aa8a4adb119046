package io.github.sessnode.internal.attributes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.Stamp;
import io.github.sessnode.internal.attributes.Snapshot.Stage;
import io.github.sessnode.internal.locks.LockFrames;
import io.github.sessnode.internal.locks.Locks;
import io.github.sessnode.internal.locks.Progress;
import io.github.sessnode.internal.locks.Workers;
import io.github.sessnode.testing.Await;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Several requests of one server have the same object when they commit. */
class SharedObjectsTest {
    private static final Serializer SERIALIZER = new Serializer(SharedObjectsTest.class.getClassLoader(), null, null);

    private final Attributes attributes = new Attributes(SERIALIZER, Unreadable.FAIL, (name, cause) -> { },
            new Workers(new LockFrames(SERIALIZER.loader(), null, List::of), warning -> { }), new Holder());
    private final BlockingQueue<Boolean> wake = new LinkedBlockingQueue<>();
    private byte[] stored;
    private long clock;

    private static final class Counter implements Serializable {
        private static final long serialVersionUID = 1;
        private final AtomicInteger value = new AtomicInteger();
        private transient volatile int serializations;

        private void writeObject(ObjectOutputStream out) throws IOException {
            serializations++;
            out.defaultWriteObject();
        }
    }

    @BeforeEach
    void load() throws IOException {
        stored = SERIALIZER.serialize(new Counter());
        attributes.loaded(Stamp.ZERO, Map.of("counter", stored));
    }

    @Test
    void jobDoesNotWaitForARequestThatWaitsForItsLock() throws Exception {
        Object session = new Object();
        attributes.guardedBy(session);
        Counter counter = (Counter) attributes.get(null, "counter");
        Thread request = new Thread(() -> {
            attributes.get(new Holder(), "counter");
            Locks.pass(session);
        });
        synchronized (session) {
            request.start();
            Await.until("the request waits", () -> request.getState() == Thread.State.BLOCKED);
            counter.value.incrementAndGet();
            counter.serializations = 0;
            attributes.set(null, "counter", counter);
            assertEquals(1, commit(attributes.snapshot(null, Stage.SAVING)));
        }
        request.join();
        assertTrue(counter.serializations <= 3, "the commit polled the object " + counter.serializations + " times");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void requestThatHasRestedUnderALockDoesNotHoldBackAChange() throws Exception {
        Thread export = rest(() -> {
            synchronized (this) {
                attributes.get(new Holder(), "counter");
                return wake.take();
            }
        });
        Holder writer = new Holder();
        ((Counter) attributes.get(writer, "counter")).value.incrementAndGet();
        int seen = commit(attributes.snapshot(writer, Stage.FINISHED));
        wake.add(true);
        export.join();
        assertEquals(1, seen);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void readerThatHasRestedDoesNotStoreTheChangeOfAnUnknownThread() throws Exception {
        Holder suspended = new Holder();
        Counter counter = (Counter) attributes.get(suspended, "counter");
        suspended.leave();
        AtomicInteger seen = new AtomicInteger(-1);
        Thread reader = rest(() -> {
            Holder holder = new Holder();
            attributes.get(holder, "counter");
            wake.take();
            return seen.getAndSet(commit(attributes.snapshot(holder, Stage.FINISHED)));
        });
        awaitSamples(counter);
        counter.value.incrementAndGet();
        awaitSamples(counter);
        wake.add(true);
        reader.join();
        assertEquals(0, seen.get());
        assertEquals(1, commit(attributes.snapshot(suspended, Stage.FINISHED)));
    }

    /** Starts a request, and returns when it waits for {@link #wake} and its CPU clock has stopped. */
    private static Thread rest(Callable<?> request) {
        Thread thread = new Thread(new FutureTask<>(request));
        thread.start();
        Await.until("the request rests", () -> {
            Progress before = Progress.of(thread);
            LockSupport.parkNanos(50_000_000);
            return thread.getState() == Thread.State.WAITING && Progress.of(thread).hasRestedSince(before);
        });
        return thread;
    }

    /** Waits until one observation has both begun and ended. */
    private static void awaitSamples(Counter counter) {
        int before = counter.serializations;
        Await.until("the object is sampled", () -> counter.serializations >= before + 3);
    }

    /** Returns the value that other servers see afterwards. */
    private int commit(Snapshot snapshot) throws Exception {
        try (Changes changes = attributes.take(snapshot, Duration.ofMinutes(1))) {
            stored = changes.values().getOrDefault("counter", stored);
            changes.confirm(new Stamp(++clock, 1));
        }
        return ((Counter) SERIALIZER.deserialize(stored)).value.get();
    }
}
