package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * One request's part in a session: the values that it has written, and the objects that it may change in place. A request commits only
 * its own part, because a parallel one may be halfway through an update. The monitor of the {@link Attributes} guards all fields.
 */
public final class Holder {
    /** A long request can get many objects under one name. Beyond this number, changes to the oldest are no longer noticed. */
    private static final int CLAIMS_PER_ENTRY_MAX = 8;
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    final Map<Entry, Part> parts = new HashMap<>();
    /** How many of the request's threads are taking a snapshot, and so do not run the application's code. */
    int pauses;
    boolean finished;
    private final long startNanos = System.nanoTime();

    /** What a request has done with one attribute. */
    static final class Part {
        /** The newest claim comes first. */
        List<Claim> claims = List.of();
        Write write; // This is null unless the request has set or removed the attribute.
    }

    /** A call that set an attribute, or removed it if {@code held} is null. */
    record Write(Held held, long tick) {
    }

    /** Says that a request has a reference to a mutable object. */
    static final class Claim {
        final Held held;
        final Thread thread = Thread.currentThread();
        /** The object's state when the request got it. It is null if no other request had the object then. */
        volatile Probe<Sample> before;

        Claim(Held held) {
            this.held = held;
        }
    }

    /** Makes the holder of a request that has used nothing yet. Pass it to {@link Attributes#release} when the request ends. */
    public Holder() {
    }

    /** Reports whether the request has run so long that it is unlikely to end soon. */
    boolean isSlow() {
        return System.nanoTime() - startNanos > FRESH_NANOS;
    }

    boolean isRunning() {
        return pauses == 0 && !finished;
    }

    /** Returns the claim on an object, or null. */
    Claim claimOf(Entry entry, Object value) {
        for (Claim claim : claimsOf(entry)) {
            if (claim.held.value == value) {
                return claim;
            }
        }
        return null;
    }

    Claim claim(Entry entry, Held held) {
        Part part = partIn(entry);
        Claim claim = new Claim(held);
        part.claims = part.claims.isEmpty() ? List.of(claim)
                : Stream.concat(Stream.of(claim), part.claims.stream()).limit(CLAIMS_PER_ENTRY_MAX).toList();
        return claim;
    }

    List<Claim> claimsOf(Entry entry) {
        Part part = parts.get(entry);
        return part == null ? List.of() : part.claims;
    }

    Part partIn(Entry entry) {
        return parts.computeIfAbsent(entry, key -> new Part());
    }
}
