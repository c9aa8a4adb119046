package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.attributes.Holder.Write;
import io.github.sessnode.internal.locks.Evidence;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The serialized values that one commit may have to store. Serializing runs the application's code, so it precedes the commit's turn. */
public final class Snapshot {
    /** Has no values. It serves a caller who only needs the turn. */
    public static final Snapshot EMPTY = new Snapshot(Stage.SAVING);
    /** A stream or a job can stay in one block for good, so a lock without a visible update delays a change no longer than this. */
    public static final long SUSPICION_MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Of several changes to one attribute, the newest comes first. */
    final List<Change> changes = new ArrayList<>();
    private final List<String> differing = new ArrayList<>();
    private final Stage stage;
    private boolean deferred;

    /** How far a request has come when it commits. */
    public enum Stage {
        /** The response begins, and another commit precedes its end. If the request holds a lock, its changes are left to that one. */
        STREAMING,
        /** Another commit precedes the end of the response, but may be far off. Only a visibly unfinished update is left to it. */
        CONTINUING,
        /** The visitor may act on the response, but the application's code goes on. Only a visibly unfinished update is left out. */
        ANSWERING,
        /** The application asks for the commit or completes the response, so its own update counts as finished. */
        SAVING,
        /** The application's code has returned. */
        FINISHED;

        /** Reports whether the commit waits for jobs. During a stream it must not, because a job may be waiting to write to it. */
        boolean awaitsJobs() {
            return this != STREAMING && this != CONTINUING;
        }
    }

    Snapshot(Stage stage) {
        this.stage = stage;
    }

    /** Reports whether an attribute was set, removed or changed in place. */
    public boolean mayChange(String name) {
        return differing.contains(Names.stored(name));
    }

    /** Reports whether some object was left to a later commit. */
    public boolean isPartial() {
        for (Change change : changes) {
            if (change.sample == null) {
                return true;
            }
        }
        return deferred;
    }

    /** Returns the attributes that are not stored because another thread may be updating them. */
    public List<String> postponed() {
        return changes.stream().filter(change -> change.sample == null && change.held.postponed)
                .map(change -> Names.visible(change.entry.name)).toList();
    }

    /** Adds what a holder, which may be null, has to store of an attribute. The caller has the monitor of the attributes. */
    void collect(Holder holder, Entry entry) {
        int first = changes.size();
        Held current = entry.held;
        if (entry.isPending() && entry.writer == null || current != null && (holder == null ? current.lent : current.due)) {
            add(first, holder, entry, current, entry.writtenTick);
        }
        Holder.Part part = holder == null ? null : holder.parts.get(entry);
        if (part == null) {
            return;
        }
        Write write = part.write;
        for (Claim claim : part.claims) {
            if (claim.held.writtenTick >= Math.max(entry.settledTick, write == null ? 0 : write.tick())) {
                add(first, holder, entry, claim.held, claim.held.writtenTick);
            }
        }
        if (write != null && write.tick() > entry.settledTick) {
            add(first, holder, entry, write.held(), write.tick());
        }
    }

    /** Reports whether this thread has the monitor of one of the objects. */
    boolean isAnyLockedByCaller() {
        for (Change change : changes) {
            if (change.held != null && Thread.holdsLock(change.held.value)) {
                return true;
            }
        }
        return false;
    }

    /** Reports whether any of the application's attributes was set, removed or changed in place. */
    public boolean mayChange() {
        return !differing.stream().allMatch(Names::isReserved);
    }

    /** Leaves to a later commit what the caller may be updating. A mere suspicion of a lock does not hold back a new value. */
    void defer(Evidence locking) {
        deferred = locking != Evidence.NONE && changes.removeIf(change -> !Names.isReserved(change.entry.name)
                && (locking == Evidence.CERTAIN || change.held != null && change.held.mutable && change.held.baseline != null));
    }

    void serialize(Attributes attributes, Holder holder, boolean callerHoldsLock) {
        for (Change change : changes) {
            Held held = change.held;
            if (held == null || held.local) {
                change.sample = Sample.of(null);
            } else if (Names.isReserved(change.entry.name)) {
                change.sample = Sample.of((byte[]) held.value);
            } else if (!held.mutable) {
                change.sample = Sample.take(attributes.serializer, held.value, false);
            } else {
                change.sample = Sampler.sample(attributes, holder, change, callerHoldsLock, stage);
            }
            if (change.sample != null && (change.explicit || !Arrays.equals(change.sample.bytes(), held.baseline))) {
                differing.add(change.entry.name);
            }
        }
    }

    private void add(int first, Holder holder, Entry entry, Held held, long writtenTick) {
        for (int i = first; i < changes.size(); i++) {
            if (changes.get(i).held == held) {
                return;
            }
        }
        changes.add(new Change(entry, held, holder == null || held == null ? null : holder.claimOf(entry, held.value), writtenTick));
    }
}
