package io.github.sessnode.internal.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.sessnode.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class BatcherTest {
    private final CompletableFuture<Void> slowRunMayEnd = new CompletableFuture<>();
    private final Batcher<String, String> batcher = new Batcher<>(Duration.ofMinutes(2), this::step);

    @Test
    void callersThatArriveDuringARunShareTheNext() throws Exception {
        Future<String> slow = call(batcher, "slow");
        Future<String> first = call(batcher, "a");
        Future<String> second = call(batcher, "b");
        slowRunMayEnd.complete(null);
        assertEquals(List.of("slow", "a b", "a b"), List.of(slow.get(), first.get(), second.get()));
    }

    @Test
    void eachCallerHearsOfAFailure() {
        call(batcher, "slow");
        List<Future<String>> calls = List.of(call(batcher, "bad"), call(batcher, "bad"));
        slowRunMayEnd.complete(null);
        calls.forEach(call -> assertThrows(ExecutionException.class, call::get));
        assertEquals("a", batcher.run("a"));
    }

    @Test
    void runThatWaitsForACallerDoesNotHoldItForGood() throws Exception {
        Batcher<String, String> impatient = new Batcher<>(Duration.ofMillis(10), this::step);
        Future<String> slow = call(impatient, "slow");
        assertEquals("a", impatient.run("a"));
        slowRunMayEnd.complete(null);
        assertEquals("slow", slow.get());
    }

    private String step(List<String> inputs) {
        if (inputs.contains("slow")) {
            slowRunMayEnd.join();
        } else if (inputs.contains("bad")) {
            throw new IllegalArgumentException("bad");
        }
        return String.join(" ", inputs);
    }

    /** Returns once the caller waits. */
    private static Future<String> call(Batcher<String, String> target, String input) {
        FutureTask<String> call = new FutureTask<>(() -> target.run(input));
        Thread caller = new Thread(call);
        caller.start();
        Await.until("the caller waits", () -> List.of(Thread.State.WAITING, Thread.State.TIMED_WAITING).contains(caller.getState()));
        return call;
    }
}
