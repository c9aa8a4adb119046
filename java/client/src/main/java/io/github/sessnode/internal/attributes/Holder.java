package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.Census;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One request's part in a session: the values that it has written, and the objects that it may change in place. A request commits only
 * its own part, because a parallel one may be halfway through an update. The monitor of the {@link Attributes} guards its parts.
 */
public final class Holder {
    /** A long request can get many objects under one name. Beyond this number, changes to the oldest are no longer noticed. */
    private static final int CLAIMS_PER_ENTRY_MAX = 8;

    final Map<Entry, Part> parts = new HashMap<>();
    /** How many of the request's threads are taking a snapshot, and so do not run the application's code. */
    int pauses;
    boolean finished;
    final long startNanos = System.nanoTime();
    /** What the workers were doing when the request got the session. This is null until then. */
    volatile Census census;
    /** How long the request has waited for {@link Strangers}, with all of its objects. */
    volatile long waitedNanos;
    volatile List<Thread> threads = List.of(Thread.currentThread());
    private final Supplier<String> pageSource;
    /** This is null until the request is suspended. Other threads then need the page, and must not use the container's request. */
    private volatile String suspendedPage;

    /** What a request has done with one attribute. */
    static final class Part {
        /** The newest claim comes first. */
        final List<Claim> claims = new ArrayList<>(2);
        Write write; // This is null unless the request has set or removed the attribute.
        Held lastSeen; // The request has got or set this value last.
        Held setAgain; // This is null unless the request has set an object that it got.
    }

    /** A call that set an attribute, or removed it if {@code held} is null. */
    record Write(Held held, long tick) {
    }

    /**
     * Makes the holder of the request that this thread runs. Pass it to {@link Attributes#release} when the request ends.
     *
     * @param pageSource returns the request's method followed by its path, which few requests need
     */
    public Holder(Supplier<String> pageSource) {
        this.pageSource = pageSource;
    }

    /** Makes the holder of work that is no request, or whose page is unknown. */
    public Holder() {
        this(() -> "");
    }

    /** Tells that this thread joins an asynchronous request. */
    public synchronized void enter() {
        threads = Stream.concat(threads.stream(), Stream.of(Thread.currentThread())).distinct().toList();
    }

    /** Tells that this thread leaves an asynchronous request, and may serve others. */
    public synchronized void leave() {
        threads = threads.stream().filter(thread -> thread != Thread.currentThread()).toList();
    }

    /** Tells that the request goes on asynchronously. */
    public void suspend() {
        suspendedPage = page();
    }

    String page() {
        return suspendedPage == null ? pageSource.get() : suspendedPage;
    }

    /** Reports whether this asynchronous request is no GET, or repeats a writer's request, which may be null, as a double click does. */
    boolean isLikelyWriter(Holder writer) {
        return suspendedPage != null && (!suspendedPage.startsWith("GET/") || writer != null && suspendedPage.equals(writer.suspendedPage));
    }

    /** Returns the thread that runs the request, or null unless there is exactly one. */
    Thread thread() {
        List<Thread> all = threads;
        return all.size() == 1 ? all.get(0) : null;
    }

    long ageNanos() {
        return System.nanoTime() - startNanos;
    }

    boolean isRunning() {
        return pauses == 0 && !finished;
    }

    /** Returns the claim on an object, or null. */
    Claim claimOf(Entry entry, Object value) {
        Part part = parts.get(entry);
        if (part == null) {
            return null;
        }
        for (Claim claim : part.claims) {
            if (claim.held.value == value) {
                return claim;
            }
        }
        return null;
    }

    Claim claim(Entry entry, Held held) {
        Part part = partIn(entry);
        part.lastSeen = held;
        Claim claim = new Claim(this, held, null);
        if (part.claims.size() == CLAIMS_PER_ENTRY_MAX) {
            part.claims.remove(CLAIMS_PER_ENTRY_MAX - 1);
        }
        part.claims.add(0, claim);
        return claim;
    }

    /** Notes that the request gets or sets the current value of an attribute. */
    void sees(Entry entry) {
        Part part = parts.get(entry);
        if (part != null) {
            part.lastSeen = entry.held;
        }
    }

    /**
     * Notes and reports whether a write only sets the stored object that the request got last, as Spring does with its beans.
     * That counts as a change in place, because otherwise a mere reader would overwrite what another server has stored since.
     */
    boolean setsAgain(Entry entry, Object value) {
        Claim claim = claimOf(entry, value);
        boolean again = claim != null && partIn(entry).lastSeen == claim.held && claim.held.baseline != null
                && entry.exists() && !entry.isPending() && claim.held.writtenTick == entry.writtenTick;
        if (again) {
            partIn(entry).setAgain = claim.held;
        }
        return again;
    }

    /** Returns the object that the request has set again, which it must go on seeing until the next write on this server, or null. */
    Held setAgain(Entry entry) {
        Part part = parts.get(entry);
        return part != null && part.setAgain != null && part.setAgain.writtenTick == entry.writtenTick ? part.setAgain : null;
    }

    Part partIn(Entry entry) {
        return parts.computeIfAbsent(entry, key -> new Part());
    }
}
