package io.github.sessnode;

import io.github.sessnode.internal.codec.Consume;
import io.github.sessnode.internal.codec.Ids;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;

/**
 * The settings of a consumer group and of one of its consumers; see {@link SessnodeClient#subscribe}. It is immutable. All but the timeout
 * and the threads belong to the group: the consumer that subscribed last sets them for the events that follow. An invalid setting causes
 * an {@link IllegalArgumentException}.
 */
public final class ConsumerGroup {
    private static final int THREADS_MAX = 256;
    private static final int PATTERN_BYTES_MAX = 256;
    private static final int ATTEMPTS_MAX = 1_000_000;

    private final String name;
    private final int kinds; // a bit for each; 0: all
    private final boolean contents;
    private final Duration retention;
    private final Duration timeout;
    private final int threads;
    private final String pattern;
    private final int attempts;

    private ConsumerGroup(String name, int kinds, boolean contents, Duration retention, Duration timeout, int threads, String pattern,
            int attempts) {
        this.name = name;
        this.kinds = kinds;
        this.contents = contents;
        this.retention = retention;
        this.timeout = timeout;
        this.threads = threads;
        this.pattern = pattern;
        this.attempts = attempts;
    }

    /** Returns a group with default settings. Consumers with the same application and name share the events. */
    public static ConsumerGroup named(String name) {
        if (!name.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new IllegalArgumentException("the group name \"" + Ids.printable(name)
                    + "\" is invalid; use 1 to 64 letters, digits, dots, underscores and hyphens");
        }
        return new ConsumerGroup(name, 0, false, Duration.ofHours(24), Duration.ofSeconds(30), 4, "", 0);
    }

    /** Selects the events. The default is all kinds. */
    public ConsumerGroup withKinds(SessionEvent.Kind first, SessionEvent.Kind... more) {
        int bits = Consume.bitOf(first);
        for (SessionEvent.Kind kind : more) {
            bits |= Consume.bitOf(kind);
        }
        return new ConsumerGroup(name, bits, contents, retention, timeout, threads, pattern, attempts);
    }

    /** Adds the session's last attributes to the events that end it. */
    public ConsumerGroup withContents() {
        return new ConsumerGroup(name, kinds, true, retention, timeout, threads, pattern, attempts);
    }

    /** Sets how long an event waits for a handler to succeed, from a second to 30 days. The default is 24 hours. */
    public ConsumerGroup withRetention(Duration time) {
        return new ConsumerGroup(name, kinds, contents, check("retention", time, Duration.ofDays(30), "30 days"), timeout, threads,
                pattern, attempts);
    }

    /** Sets how long this consumer has for an event before the group gets it again, from a second to an hour. The default is 30 s. */
    public ConsumerGroup withTimeout(Duration time) {
        return new ConsumerGroup(name, kinds, contents, retention, check("timeout", time, Duration.ofHours(1), "an hour"), threads,
                pattern, attempts);
    }

    /** Sets how many calls of the handler run at once, from 1 to 256. The default is 4. */
    public ConsumerGroup withThreads(int count) {
        if (count < 1 || count > THREADS_MAX) {
            throw new IllegalArgumentException("the consumer has " + count + " threads; use 1 to " + THREADS_MAX);
        }
        return new ConsumerGroup(name, kinds, contents, retention, timeout, count, pattern, attempts);
    }

    /** Selects the sessions whose id or Redis key matches a glob such as {@code sess:*}, of up to 256 bytes. The default is all. */
    public ConsumerGroup withPattern(String glob) {
        int bytes = glob.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > PATTERN_BYTES_MAX) {
            throw new IllegalArgumentException("the group's pattern has " + bytes + " bytes; use at most " + PATTERN_BYTES_MAX);
        }
        return new ConsumerGroup(name, kinds, contents, retention, timeout, threads, glob, attempts);
    }

    /** Gives an event up after so many deliveries; see {@link SessionEvent.Cause#ATTEMPTS}. The default is 0, which sets no limit. */
    public ConsumerGroup withAttempts(int count) {
        if (count < 0 || count > ATTEMPTS_MAX) {
            throw new IllegalArgumentException("the group has a limit of " + count + " attempts; use 1 to " + ATTEMPTS_MAX + ", or 0");
        }
        return new ConsumerGroup(name, kinds, contents, retention, timeout, threads, pattern, count);
    }

    Consume.Group toGroup() {
        return new Consume.Group(name, kinds, contents, retention, 0, pattern, attempts);
    }

    Duration timeout() {
        return timeout;
    }

    int threads() {
        return threads;
    }

    private static Duration check(String what, Duration time, Duration max, String maxText) {
        if (Objects.requireNonNull(time, what).compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(max) > 0) {
            throw new IllegalArgumentException("the group's " + what + " is " + time + "; use a second to " + maxText);
        }
        return time;
    }
}
