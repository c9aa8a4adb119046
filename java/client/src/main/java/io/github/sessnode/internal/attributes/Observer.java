package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.Locks;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Samples an object that several requests share, so that each {@link Claim} learns whether a change can be its own. It does so when a
 * request gets the object or commits, and now and then in between. A late sample only makes more requests suspect.
 */
record Observer(Attributes attributes, Entry entry, Held held) {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /** Two event streams can share an object for hours, so the samples in between end when all requests are this old. */
    private static final long AGE_MAX_NANOS = TimeUnit.SECONDS.toNanos(10);
    // The timer rests after each sample, so that it takes only a small part of one CPU however many objects are shared.
    private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long REST_NANOS_PER_BYTE = 500;

    /** It has at most one task for each shared object. Its thread ends a second after the last one. */
    private static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1, Probe::newThread);

    static {
        TIMER.setKeepAliveTime(1, TimeUnit.SECONDS);
        TIMER.allowCoreThreadTimeOut(true);
    }

    /** Samples the object for a request that is about to get it. */
    void admit(Claim claim) {
        if (Thread.holdsLock(held.value)) {
            return; // The probe would wait for this thread.
        }
        Probe<Sample> probe = observe(attributes.runningClaims(claim.holder, entry, held), other -> true);
        claim.first = probe;
        if (probe.await() != null) {
            claim.startFrom(probe.await());
        }
        schedule();
    }

    /** Samples the object for some requests and for its jobs. It returns null if a lock holds that up. */
    Sample sample(List<Claim> requests) {
        return observe(requests, claim -> false).await();
    }

    private void schedule() {
        synchronized (held) {
            if (held.sampleScheduled) {
                return;
            }
            held.sampleScheduled = true;
        }
        TIMER.schedule(this::tick, INTERVAL_NANOS, TimeUnit.NANOSECONDS);
    }

    private void tick() {
        held.sampleScheduled = false;
        List<Claim> requests = attributes.runningClaims(null, entry, held);
        if (requests.size() > 1 && requests.stream().anyMatch(claim -> claim.holder.ageNanos() < AGE_MAX_NANOS)) {
            Sample sample = observe(requests, claim -> !claim.wasLookedAt()).await();
            schedule();
            int sizeBytes = sample == null || sample.bytes() == null ? 0 : sample.bytes().length;
            LockSupport.parkNanos(REST_NANOS + sizeBytes * REST_NANOS_PER_BYTE);
        }
    }

    private Probe<Sample> observe(List<Claim> requests, Predicate<Claim> mayLook) {
        List<Consumer<Sample>> observations = Stream.concat(requests.stream(), held.jobs.stream())
                .map(claim -> claim.observe(mayLook.test(claim))).toList();
        Probe<Sample> probe = probe();
        Sample sample = probe.await();
        if (sample != null) {
            observations.forEach(observation -> observation.accept(sample));
        }
        return probe;
    }

    /** Serializes the object without waiting long for its locks. No further thread is spent on an object that holds one up. */
    private Probe<Sample> probe() {
        Probe<Sample> probe = held.stuckSample;
        if (probe == null || !probe.isStuck()) {
            probe = new Probe<>(() -> {
                Locks.pass(held.value);
                return Sample.take(attributes.serializer, held.value, true);
            });
            held.stuckSample = probe.await() == null ? probe : null;
        }
        return probe;
    }
}
