package io.github.sessnode.internal.attributes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.testing.Await;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A reused stream must come to the same result as a new one, whatever it has written before. */
final class ComparerTest {
    private static final Serializer SERIALIZER = new Serializer(ComparerTest.class.getClassLoader(), null, null);

    @Test
    void agreesWithANewStream() throws IOException {
        List<Object> cycle = new ArrayList<>();
        cycle.add(cycle);
        List<Object> values = List.of("a", "b", new byte[0], new byte[3_000], List.of("a"), List.of("a", "a"), cycle, LocalDate.EPOCH,
                new TreeMap<>(Map.of("a", 1)), new TreeMap<>(Map.of("a", 2)), Thread.State.NEW);
        for (Object stored : values) {
            byte[] bytes = SERIALIZER.serialize(stored);
            for (Object value : values) {
                assertTrue(Comparer.matches(stored, bytes));
                assertEquals(value == stored, Comparer.matches(value, bytes));
            }
            assertFalse(Comparer.matches(stored, Arrays.copyOf(bytes, bytes.length + 1)));
            assertFalse(Comparer.matches(stored, Arrays.copyOf(bytes, bytes.length - 1)));
            assertFalse(Comparer.matches(List.of(new Object()), bytes));
        }
    }

    @Test
    void idleStreamKeepsNoValue() throws IOException {
        List<Object> values = new ArrayList<>(List.of(new TreeMap<>()));
        WeakReference<Object> reference = new WeakReference<>(values.get(0));
        byte[] bytes = SERIALIZER.serialize(values.get(0));
        assertTrue(Comparer.matches(values.remove(0), bytes));
        Await.until("the value is collected", () -> {
            System.gc();
            return reference.get() == null;
        });
    }
}
