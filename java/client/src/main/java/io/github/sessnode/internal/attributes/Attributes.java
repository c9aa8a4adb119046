package io.github.sessnode.internal.attributes;

import io.github.sessnode.SessionVersion;
import io.github.sessnode.Stamp;
import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.attributes.Entry.Reading;
import io.github.sessnode.internal.attributes.Holder.Write;
import io.github.sessnode.internal.attributes.Sampler.Sharing;
import io.github.sessnode.internal.attributes.Snapshot.Stage;
import io.github.sessnode.internal.codec.CommitRequest;
import io.github.sessnode.internal.locks.Evidence;
import io.github.sessnode.internal.locks.LockFrames;
import io.github.sessnode.internal.locks.Offspring;
import io.github.sessnode.internal.locks.Place;
import io.github.sessnode.internal.locks.Workers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The attributes of one session, which parallel requests may share. No code of the application runs under its monitor, or
 * during the turn of a commit.
 *
 * <p>A {@link Holder} names the request that calls, and null stands for code outside any request. The methods without that parameter
 * are for attributes that belong to a single request.
 *
 * <pre>{@code
 * attributes.loaded(client.load(id));
 * attributes.get("cart");
 * try (Changes changes = attributes.take(timeout)) {
 *     changes.failures().forEach(log);
 *     if (!changes.values().isEmpty()) {
 *         changes.confirm(client.commit(changes.addTo(Commit.update(id))).stamp()); // if it throws, close puts the changes back
 *     }
 * }
 * }</pre>
 */
public final class Attributes {
    private static final String QUARANTINE = "sessnode:quarantine:";
    private static final int NAME_BYTES_MAX = 256; // the nodes' default limit
    /** After this time a thread activates an object of its own, because the thread that it waits for may need one of its locks. */
    private static final int ACTIVATION_WAIT_MILLIS = 1_000;

    final Serializer serializer;
    final Admission admission = new Admission();
    final Offspring offspring = new Offspring();
    final LockFrames frames;
    final Workers workers;
    /** Whether later commits will store a postponed object. A single request has none. */
    final boolean commitsLater;
    private final Unreadable policy;
    private final BiConsumer<String, IOException> onUnreadable;
    private final Holder sole;
    private volatile Consumer<Object> activator = value -> { };
    volatile Object sessionMonitor; // This is null until guardedBy is called.
    volatile Supplier<List<Thread>> requestThreads = List::of;

    // The monitor guards these fields and the entries.
    private final Map<String, Entry> entries = new HashMap<>(); // by stored name
    private final Claims claims = new Claims();
    boolean leftToAnyone; // Some attribute may need a commit by a request that has not used it.
    private long tick;
    private Stamp loaded; // of the newest load; null: none
    private boolean taken; // changes are taken, and not closed yet

    /**
     * Makes an empty set of attributes.
     *
     * @param onUnreadable gets the name and the cause, once for each stored value that cannot be deserialized, on the thread that asked
     * @param sole the single request to which the attributes belong, or null if requests share them
     */
    public Attributes(Serializer serializer, Unreadable policy, BiConsumer<String, IOException> onUnreadable, Workers workers,
            Holder sole) {
        commitsLater = sole == null;
        this.sole = commitsLater ? new Holder() : sole;
        frames = workers.frames();
        this.workers = workers;
        this.serializer = serializer;
        this.policy = policy;
        this.onUnreadable = onUnreadable;
    }

    /** Names the object that the application knows as its session, and may synchronize on. */
    public void guardedBy(Object session) {
        sessionMonitor = session;
    }

    /** Names the step that gets each deserialized object before any other thread does. */
    public void activatedBy(Consumer<Object> step) {
        activator = step;
    }

    /** Names the threads of the session's running requests, including those that have got no object. */
    public void usedBy(Supplier<List<Thread>> threads) {
        requestThreads = threads;
    }

    /**
     * Applies a loaded version. Objects whose stored value is unchanged stay, and so do changes that are not committed yet. Loads may
     * come out of order: none undoes a later load or commit. Do not pass the version that a commit predicts.
     */
    public void loaded(SessionVersion version) {
        Map<String, byte[]> values = new HashMap<>();
        version.attributes().forEach(attribute -> values.put(attribute.name(), attribute.value()));
        loaded(version.stamp(), values);
    }

    /**
     * Like {@link #loaded(SessionVersion)}. For the contents of an event, pass {@link Stamp#ZERO} to new attributes.
     *
     * @param values all stored attributes by stored name, reserved ones included; the arrays must not change afterwards
     */
    public synchronized void loaded(Stamp version, Map<String, byte[]> values) {
        if (loaded != null && version.compareTo(loaded) < 0) {
            return;
        }
        loaded = version;
        for (String name : values.keySet()) {
            entry(name);
        }
        for (Iterator<Entry> all = entries.values().iterator(); all.hasNext(); ) {
            Entry entry = all.next();
            if (entry.committed == null || entry.committed.compareTo(version) <= 0) {
                entry.committed = null;
                entry.store(values.get(entry.name));
                entry.settle();
            }
            if (entry.isBlank() && !claims.isUsed(entry)) {
                all.remove();
            }
        }
    }

    /** Tells that this thread works for the session, and may pass objects to jobs. */
    public void enter(Holder holder) {
        offspring.watchCaller();
        if (holder != null && holder.census == null) {
            holder.census = workers.recent();
        }
    }

    /** Returns an attribute, or null. It is the same object until its stored value changes. */
    public Object get(String name) {
        sole.threads = List.of(Thread.currentThread());
        return get(sole, name);
    }

    /** Returns an attribute, or null, to a caller who may change it in place. */
    public Object get(Holder holder, String name) {
        enter(holder);
        Object value = find(name, true, holder);
        if (commitsLater && holder == null && value != null && !Serializer.isImmutable(value)) {
            workers.noteAsking(value);
        }
        return value;
    }

    /** Returns an attribute, or null, to a caller who does not change it. */
    public Object inspect(String name) {
        return find(name, false, null);
    }

    /** Returns a copy of the names, without those that have proved unreadable. It deserializes nothing. */
    public synchronized Set<String> names() {
        Set<String> names = new TreeSet<>();
        for (Entry entry : entries.values()) {
            if (entry.exists() && !Names.isReserved(entry.name)) {
                names.add(Names.visible(entry.name));
            }
        }
        return names;
    }

    /** Returns a copy of the attributes that exist as objects in this JVM, local ones included. It deserializes nothing. */
    public synchronized Map<String, Object> objects() {
        Map<String, Object> objects = new TreeMap<>();
        for (Entry entry : entries.values()) {
            if (entry.held != null && !Names.isReserved(entry.name)) {
                objects.put(Names.visible(entry.name), entry.held.value);
            }
        }
        return objects;
    }

    /** Sets an attribute, or with null removes it. The value is serialized when the changes are taken. */
    public void set(String name, Object value) {
        set(sole, name, value);
    }

    /**
     * Like {@link #set(String, Object)}. Parallel requests see the value at once, but leave its commit to the holder.
     *
     * @return the object that the attribute had in this JVM, or null
     */
    public Object set(Holder holder, String name, Object value) {
        if (value != null) {
            CommitRequest.checkName(name);
            enter(holder);
        }
        return put(holder, Names.stored(name), value, false);
    }

    /** Tells that a request is about to set a value, so that the container's own reads before that do not count as the request's. */
    public synchronized void willSet(Holder holder, String name, Object value) {
        Entry entry = entries.get(Names.stored(name));
        if (entry != null) {
            holder.setsAgain(entry, value);
        }
    }

    /** Reports whether an object is an attribute's value that can change, and that no code outside a request is known to have. */
    public synchronized boolean isOnlyOfRequests(String name, Object value) {
        Entry entry = entries.get(Names.stored(name));
        return entry != null && entry.held != null && entry.held.value == value && entry.held.mutable && entry.held.lastLoan == null;
    }

    /** Sets an attribute that stays in this JVM, until another server stores one of that name. A stored value is removed. */
    public Object setLocal(String name, Object value) {
        return put(null, Names.stored(name), Objects.requireNonNull(value, "value"), true);
    }

    /** Gives up an object and its pending write, if the attribute still has it. The stored value shows again. */
    public synchronized void forget(String name, Object value) {
        Entry entry = entries.get(Names.stored(name));
        if (entry != null && entry.held != null && entry.held.value == value) {
            dropWrite(entry);
        }
    }

    /** Removes an attribute, also an unreadable one. */
    public void remove(String name) {
        set(name, null);
    }

    /** Returns the bytes of an attribute whose name begins with {@code sessnode:}, or null. The caller must not change them. */
    public synchronized byte[] getReserved(String name) {
        Entry entry = entries.get(checkReserved(name));
        if (entry == null || !entry.exists()) {
            return null;
        }
        return entry.held == null ? entry.stored : (byte[]) entry.held.value;
    }

    /** Sets the bytes of an attribute whose name begins with {@code sessnode:}, or with null removes it. */
    public void setReserved(String name, byte[] value) {
        put(null, checkReserved(name), value, false);
    }

    /** Delays a new request while earlier ones wait to store a busy object. Call it before the application's code runs. */
    public void awaitAdmission() {
        admission.await();
    }

    /** Tells that the single request has ended. Commits then skip each object until it is handed out again. */
    public void idle() {
        release(sole);
    }

    /** Tells that a request has ended. Any later commit takes the writes that it could not store. */
    public synchronized void release(Holder holder) {
        claims.release(holder);
        boolean anyLeft = false;
        for (Entry entry : entriesFor(holder)) {
            if (entry.writer == holder) {
                entry.writer = null;
            }
            if (entry.held != null) {
                entry.held.due = entry.held.postponed || entry.held.due && claims.hasOtherThan(holder);
            }
            anyLeft |= entry.isPending() && entry.writer == null || entry.held != null && entry.held.due;
        }
        leftToAnyone = anyLeft;
        holder.parts.clear();
    }

    /** Reports whether an object is not stored because it was locked or kept changing. With {@code onlySet}, it must have been set. */
    public synchronized boolean hasPostponed(boolean onlySet) {
        return entries.values().stream()
                .anyMatch(entry -> entry.held != null && entry.held.postponed && (!onlySet || entry.isPending()));
    }

    /** Reports whether code outside any request has set or removed an attribute that is not stored yet. */
    public synchronized boolean hasOutsideWrites() {
        return entries.values().stream().anyMatch(entry -> entry.isPending() && entry.writer == null && !Names.isReserved(entry.name));
    }

    /** Returns the holder of the single request. */
    public Holder sole() {
        return sole;
    }

    /** Serializes what a holder may have changed. The caller must have no lock of ours, because this runs the application's code. */
    public Snapshot snapshot(Holder holder, Stage stage) {
        Snapshot snapshot = new Snapshot(stage);
        boolean holdsMonitor;
        boolean shared;
        synchronized (this) {
            leftToAnyone |= holder == null;
            for (Entry entry : entriesFor(holder)) {
                snapshot.collect(holder, entry);
            }
            holdsMonitor = stage != Stage.FINISHED
                    && (snapshot.isAnyLockedByCaller() || likelyLocks().stream().anyMatch(Thread::holdsLock));
            shared = claims.hasOtherThan(holder);
            if (holder != null && stage == Stage.FINISHED) {
                holder.finished = true;
            }
        }
        if (stage != Stage.STREAMING) {
            serialize(snapshot, holder, stage != Stage.FINISHED && holder != null && !holdsMonitor, holdsMonitor);
        } else if (holdsMonitor || shared) {
            Evidence locking = lockingOf(holder, holdsMonitor);
            snapshot.defer(locking);
            serialize(snapshot, holder, locking == Evidence.NONE, holdsMonitor);
        } else { // Most pages change nothing, and are spared the look at their stack.
            serialize(snapshot, holder, false, false);
            snapshot.defer(snapshot.mayChange() ? lockingOf(holder, false) : Evidence.NONE);
        }
        return snapshot;
    }

    /** Takes the changes of the single request. */
    public Changes take(Duration timeout) throws TimeoutException {
        return take(snapshot(sole, Stage.SAVING), timeout);
    }

    /**
     * Takes what has changed in a snapshot, for one commit. The caller must close the result. It waits until the changes taken before are
     * closed: two commits in flight could overtake each other, and a request could answer while another still carries its changes.
     *
     * @throws TimeoutException if the earlier changes are still open after the timeout
     */
    public synchronized Changes take(Snapshot snapshot, Duration timeout) throws TimeoutException {
        awaitTurn(timeout);
        Changes changes = new Changes(this, ++tick);
        for (Change change : snapshot.changes) {
            changes.examine(change);
        }
        taken = true;
        return changes;
    }

    /** Lets the next commit take its changes. */
    synchronized void endTurn() {
        taken = false;
        notifyAll();
    }

    /** Reports whether a version with this stamp or a later one has been loaded. */
    synchronized boolean hasLoaded(Stamp stamp) {
        return loaded != null && loaded.compareTo(stamp) >= 0;
    }

    /** Drops the pending writes up to a tick that belong to a request, or that a refused commit has carried. */
    synchronized void dropWrites(Set<String> refusedNames, long lastTick) {
        for (Entry entry : entries.values()) {
            if (entry.isPending() && (refusedNames.contains(entry.name) || entry.writer != null) && entry.writtenTick <= lastTick) {
                dropWrite(entry);
            }
        }
    }

    /** Reports whether a suspicion may keep an object from being stored. Other servers would lack a new value altogether. */
    boolean canHoldBack(Held held) {
        return commitsLater && held.baseline != null;
    }

    synchronized boolean isSetAgain(Holder holder, Change change) {
        return holder.setAgain(change.entry) == change.held;
    }

    /** Makes a pending write of an object that was set again and that a job holds back, because no request is left to store it. */
    synchronized void keepIfSet(Holder holder, Change change) {
        Entry entry = change.entry;
        if (change.held.lent && isSetAgain(holder, change)) {
            entry.held = change.held;
            entry.writtenTick = ++tick;
            entry.held.writtenTick = tick;
            entry.writer = holder;
        }
    }

    synchronized List<Claim> runningClaims(Holder except, Entry entry, Held held) {
        return claims.ofRequests(except, entry, held);
    }

    synchronized boolean hasOtherClaim(Holder asker, Entry entry, Held held) {
        return claims.hasOther(asker, entry, held);
    }

    synchronized Sharing sharing(Holder asker, Change change) {
        Held held = change.held;
        List<Claim> requests = claims.ofRequests(asker, change.entry, held);
        boolean onlyAskerHasIt = asker == null && held.handouts == 1 && held.baseline == null;
        return new Sharing(requests, held.lent && !onlyAskerHasIt, held.handouts, held.baseline, held.storedTick, ++tick);
    }

    /** Returns what applications usually lock: the session, or an attribute such as Spring's session mutex. */
    synchronized List<Object> likelyLocks() {
        List<Object> locks = new ArrayList<>();
        if (sessionMonitor != null) {
            locks.add(sessionMonitor);
        }
        for (Entry entry : entries.values()) {
            if (entry.held != null) {
                locks.add(entry.held.value);
            }
        }
        return locks;
    }

    /** A request that pauses is between two updates, so parallel commits need not wait for it. */
    private void serialize(Snapshot snapshot, Holder holder, boolean pauses, boolean holdsMonitor) {
        if (pauses) {
            synchronized (this) {
                holder.pauses++;
            }
        }
        try {
            snapshot.serialize(this, holder, holdsMonitor);
        } finally {
            if (pauses) {
                resume(holder);
            }
        }
    }

    /** The locks of a worker that writes the response do not cover the request's writes, but either may be changing an object. */
    private Evidence lockingOf(Holder holder, boolean holdsMonitor) {
        List<Thread> threads = holder.threads;
        if (!threads.contains(Thread.currentThread())) {
            return holdsMonitor || !threads.isEmpty() ? Evidence.POSSIBLE : Evidence.NONE;
        }
        return holdsMonitor ? Evidence.CERTAIN : frames.lockingAt(Place.of(Thread.currentThread()));
    }

    private synchronized void resume(Holder holder) {
        holder.pauses--;
        if (!holder.finished) {
            holder.parts.values().forEach(part -> part.claims.forEach(claim -> claim.held.handouts++));
        }
    }

    /** Returns the entries that a holder may have to commit. A request usually touches few of a session's attributes. */
    private Collection<Entry> entriesFor(Holder holder) {
        return leftToAnyone ? entries.values() : holder.parts.keySet();
    }

    private void dropWrite(Entry entry) {
        entry.held = null;
        entry.writtenTick = ++tick;
        entry.settledTick = tick;
    }

    private Entry entry(String key) {
        return entries.computeIfAbsent(key, Entry::new);
    }

    private static String checkReserved(String name) {
        if (!Names.isReserved(name)) {
            throw new IllegalArgumentException("\"" + name + "\" does not begin with sessnode:");
        }
        return name;
    }

    private Object find(String name, boolean handsOut, Holder holder) {
        String key = Names.stored(name);
        Claim claim;
        boolean isShared;
        boolean isFirst;
        Entry entry;
        for (boolean waits = true; ; waits = false) { // The loop repeats after the value was read.
            synchronized (this) {
                entry = entries.get(key);
                Held setAgain = entry == null || holder == null ? null : holder.setAgain(entry);
                if (setAgain != null) {
                    return setAgain.value;
                }
                if (entry == null || !entry.exists()) {
                    return absent(entry);
                }
                if (entry.held != null) {
                    claim = handsOut ? handOut(holder, entry) : null;
                    if (claim == null) {
                        return entry.held.value;
                    }
                    isShared = holder == null || claims.isShared(entry, claim);
                    isFirst = !claims.hasOther(holder, entry, claim.held);
                    claim.isPending = true;
                    break;
                }
                if (entry.activating() != null) {
                    return entry.activating();
                }
            }
            read(entry, waits);
        }
        if (isShared) {
            new Observer(this, entry, claim.held).admit(claim);
        }
        Strangers.admit(this, entry, claim, isFirst);
        claim.isPending = false;
        return claim.held.value;
    }

    private Object absent(Entry entry) {
        if (policy == Unreadable.FAIL && entry != null && entry.unreadable != null && !entry.isPending()) {
            throw new IllegalStateException("session attribute \"" + Names.visible(entry.name)
                    + "\" cannot be deserialized; set or remove it", entry.unreadable);
        }
        return null;
    }

    /** Notes who has an entry's object. It returns the claim if that may need a first sample, or else null. */
    private Claim handOut(Holder holder, Entry entry) {
        if (holder != null) {
            holder.sees(entry);
        }
        if (!entry.held.mutable) {
            return null;
        }
        if (holder != null) {
            return claims.handOut(holder, entry);
        }
        lend(entry.held);
        entry.held.lastLoan = new Entry.Loan(tick, System.nanoTime());
        return claims.lend(entry.held);
    }

    /** Notes that code outside any request has an object. */
    synchronized void lend(Held held) {
        held.handouts++;
        held.lent = true;
        held.due = true;
        leftToAnyone = true;
    }

    /** Turns the stored value into an object, or waits for a thread that is doing so. */
    private void read(Entry entry, boolean waits) {
        Reading reading;
        byte[] bytes;
        synchronized (this) {
            if (!entry.needsReading()) {
                return;
            }
            bytes = entry.stored;
            if (!waits || entry.readings.isEmpty() || entry.readings.get(0).thread == Thread.currentThread()) {
                entry.readings.add(0, new Reading());
            }
            reading = entry.readings.get(0);
        }
        if (reading.thread != Thread.currentThread()) {
            Probe.await(reading.done, ACTIVATION_WAIT_MILLIS);
            return;
        }
        try {
            reading.value = serializer.deserialize(bytes);
            activator.accept(reading.value);
            publish(entry, bytes, new Held(entry, reading.value, false));
        } catch (IOException e) {
            if (markUnreadable(entry, bytes, e)) {
                onUnreadable.accept(Names.visible(entry.name), e);
            }
        } finally {
            synchronized (this) {
                entry.readings.remove(reading);
            }
            reading.done.complete(null);
        }
    }

    private void publish(Entry entry, byte[] bytes, Held held) {
        held.source = bytes;
        try {
            held.baseline = held.mutable && !serializer.matches(held.value, bytes) ? serializer.serialize(held.value) : bytes;
        } catch (IOException e) {
            held.baseline = bytes; // the value is usable, and the commit reports the failure
        }
        synchronized (this) {
            if (entry.needsReading() && entry.stored == bytes) {
                held.writtenTick = entry.writtenTick;
                entry.held = held;
            }
        }
    }

    private synchronized boolean markUnreadable(Entry entry, byte[] bytes, IOException cause) {
        if (!entry.needsReading() || entry.stored != bytes) {
            return false;
        }
        entry.unreadable = cause;
        if (policy == Unreadable.QUARANTINE) {
            String to = QUARANTINE + entry.name;
            while (to.getBytes(StandardCharsets.UTF_8).length > NAME_BYTES_MAX) {
                to = to.substring(0, to.offsetByCodePoints(to.length(), -1));
            }
            put(null, to, bytes, false);
            put(null, entry.name, null, false);
        }
        return true;
    }

    private synchronized Object put(Holder holder, String key, Object value, boolean local) {
        Entry entry = entry(key);
        if (value != null && value == entry.activating()) {
            return value; // An object that sets itself again must not become visible before its activation ends.
        }
        Object old = entry.held == null ? null : entry.held.value;
        if (holder != null && holder.setsAgain(entry, value)) {
            return value;
        }
        entry.writtenTick = ++tick;
        entry.writer = holder;
        if (value == null) {
            entry.held = null;
        } else {
            Held known = old == value ? entry.held : claims.recordOf(entry, value);
            entry.held = known != null && known.local == local ? known : new Held(entry, value, local);
            entry.held.writtenTick = tick;
            handOut(holder, entry);
            if (holder == null) {
                entry.held.callersJobs().forEach(job -> job.hasSet = true);
            }
        }
        if (holder == null) {
            leftToAnyone = true;
        } else {
            holder.partIn(entry).write = new Write(entry.held, tick);
        }
        return old;
    }

    private void awaitTurn(Duration timeout) throws TimeoutException {
        long deadline = System.nanoTime() + timeout.toNanos();
        boolean interrupted = false;
        try {
            while (taken) {
                long leftNanos = deadline - System.nanoTime();
                if (leftNanos <= 0) {
                    throw new TimeoutException("another commit of the session is still in flight after " + timeout.toMillis() + " ms");
                }
                try {
                    TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
                } catch (InterruptedException e) {
                    interrupted = true; // an interrupted request must still save its changes
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
