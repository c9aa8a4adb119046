package io.github.sessnode.internal.cluster;

import io.github.sessnode.internal.transport.ScriptedNode;
import io.github.sessnode.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** A client that is connected to two scripted nodes. Its clock moves only when the test moves it. */
public final class Rig implements AutoCloseable {
    public final ScriptedNode primary = new ScriptedNode();
    public final ScriptedNode other = new ScriptedNode();
    public final Cluster cluster;
    private final AtomicLong clock = new AtomicLong(Long.MAX_VALUE - 100_000_000); // it overflows, as System.nanoTime may
    private final Semaphore ticks = new Semaphore(0);
    private volatile long tickedAt;

    public Rig() throws IOException {
        primary.announce(1, 1, primary, other);
        other.announce(1, 1, primary, other);
        cluster = new Cluster(new Config(Address.parseList(other.address()), ScriptedNode.CREDENTIALS, "shop", Duration.ofSeconds(30),
                clock::get, InetAddress::getAllByName));
        cluster.addTicker(() -> {
            tickedAt = clock.get();
            ticks.release();
        });
        Await.until("both nodes are connected", () -> primary.isSubscribed() && other.isSubscribed());
        settle();
    }

    /** Moves the clock in one step of at least 10 ms, and waits for a tick. */
    public void jump(long millis) {
        long target = clock.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
        do {
            ticks.acquireUninterruptibly();
        } while (tickedAt != target);
    }

    /** Waits until no ping is open, which the next jump would turn into silence. */
    public void settle() {
        for (int round = 0; round < 3; round++) { // a ping may be sent after the first pong, and is answered before the last
            primary.sync();
            other.sync();
        }
    }

    /** Moves the clock in steps of 50 ms. */
    public void run(long millis) {
        for (long done = 0; done < millis; done += 50) {
            jump(50);
        }
    }

    /** Moves the clock no faster than real time until the condition holds. */
    public void runUntil(String what, BooleanSupplier condition) {
        Await.until(what, () -> {
            clock.addAndGet(TimeUnit.MILLISECONDS.toNanos(10));
            return condition.getAsBoolean();
        });
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        primary.close();
        other.close();
    }
}
