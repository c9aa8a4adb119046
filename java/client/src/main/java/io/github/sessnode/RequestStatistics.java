package io.github.sessnode;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The running totals of one kind of a client's requests. A request counts once, when it ends, and its time includes its retries. */
public final class RequestStatistics {
    private static final long FAILURE_MEMORY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int MICROS_BITS = 36;
    private static final long MICROS_MAX = (1L << MICROS_BITS) - 1;

    private final LongSupplier clock;
    private final long createdAt;
    private final LongAdder count = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final LongAdder nanos = new LongAdder();
    /** The longest times of an even and an odd minute, in microseconds. The minute is in the high bits, so a later one is greater. */
    private final AtomicLongArray maxima = new AtomicLongArray(2);
    /** The failure of the last request, or null if that was served. */
    private volatile Failure lastFailure;

    private record Failure(long at, String message) {
    }

    RequestStatistics(LongSupplier clock) {
        this.clock = clock;
        createdAt = clock.getAsLong();
    }

    /** Returns the number of requests, including those that failed. */
    public long count() {
        return count.sum();
    }

    /** Returns the number of requests that failed. An ended session and a conflict are ordinary answers, and do not count. */
    public long failures() {
        return failures.sum();
    }

    /** Returns the time that all requests took together. */
    public Duration totalTime() {
        return Duration.ofNanos(nanos.sum());
    }

    /** Returns the time of the slowest request of the last one to two minutes, or zero if there was none. */
    public Duration recentMaxTime() {
        long minute = minuteOf(clock.getAsLong());
        long micros = 0;
        for (int i = 0; i < maxima.length(); i++) {
            long maximum = maxima.get(i);
            if (maximum >>> MICROS_BITS >= minute - 1) {
                micros = Math.max(micros, maximum & MICROS_MAX);
            }
        }
        return Duration.ofNanos(micros * 1000);
    }

    /** Runs a request and counts it. */
    <T> T measure(Supplier<T> request) {
        long start = clock.getAsLong();
        try {
            T result = request.get();
            if (lastFailure != null) {
                lastFailure = null;
            }
            return result;
        } catch (SessionEndedException | ConflictException e) {
            throw e;
        } catch (SessnodeException e) {
            failures.increment();
            if (e instanceof UnavailableException && !Thread.currentThread().isInterrupted()) {
                lastFailure = new Failure(clock.getAsLong(), e.getMessage());
            }
            throw e;
        } finally {
            add(start, clock.getAsLong());
        }
    }

    /** Returns why the cluster was unavailable to the last request, or null. It forgets, because a server that is down gets no traffic. */
    String recentOutage() {
        Failure last = lastFailure;
        return last != null && clock.getAsLong() - last.at() < FAILURE_MEMORY_NANOS ? last.message() : null;
    }

    private void add(long start, long end) {
        count.increment();
        nanos.add(end - start);
        long minute = minuteOf(end);
        int index = (int) (minute & 1);
        long candidate = minute << MICROS_BITS | Math.min((end - start) / 1000, MICROS_MAX);
        if (candidate > maxima.get(index)) {
            maxima.accumulateAndGet(index, candidate, Math::max);
        }
    }

    private long minuteOf(long time) {
        return TimeUnit.NANOSECONDS.toMinutes(time - createdAt);
    }
}
