package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import io.github.sessnode.internal.locks.Locks;

/** Takes samples that respect the monitor of the value itself, which a thread that we know nothing of may hold. */
record OwnMonitor(Serializer serializer, Held held) {
    private static final int ATTEMPTS = 4;

    /** Holds the monitor during the sample. A caller that holds any other lock risks a deadlock. */
    Sample sampleInside() {
        System.identityHashCode(held.value); // Serializing needs this hash. To make it under the lock, HotSpot would allocate a monitor.
        synchronized (held.value) {
            return sampleRegardless();
        }
    }

    Sample sampleRegardless() {
        return Sample.take(serializer, held.value, true);
    }

    /**
     * Returns a state that the value has had while its monitor was free, or null if the monitor stays taken. That is the given sample
     * if the value is still the same after another thread has passed the monitor.
     */
    Sample confirm(Sample sample) {
        Sample last = sample;
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            if (!isFree()) {
                return null;
            }
            Sample next = last.bytes() != null && serializer.matches(held.value, last.bytes()) ? last : sampleRegardless();
            if (next.agreesWith(last)) {
                return next;
            }
            last = next;
        }
        return sampleInside(); // Whoever keeps changing the value has shown that it does not wait for the caller.
    }

    private boolean isFree() {
        Probe<Boolean> probe = held.stuckAtValue;
        if (probe == null || !probe.isStuck()) {
            probe = new Probe<>(() -> Locks.pass(held.value));
            held.stuckAtValue = probe.await() == null ? probe : null;
        }
        return probe.await() != null;
    }
}
