package io.github.sessnode.internal.attributes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.Stamp;
import io.github.sessnode.internal.attributes.Snapshot.Stage;
import io.github.sessnode.internal.locks.Locks;
import io.github.sessnode.testing.Await;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Several requests of one server have the same object when they commit. */
class SharedObjectsTest {
    private static final Serializer SERIALIZER = new Serializer(SharedObjectsTest.class.getClassLoader(), null, null);

    private final Attributes attributes = new Attributes(SERIALIZER, Unreadable.FAIL, (name, cause) -> { });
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
            assertEquals(1, commit(attributes.snapshot(null, Stage.ANSWERING)));
        }
        request.join();
        assertTrue(counter.serializations <= 3, "the commit polled the object " + counter.serializations + " times");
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
