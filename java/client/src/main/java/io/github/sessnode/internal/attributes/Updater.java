package io.github.sessnode.internal.attributes;

import io.github.sessnode.Commit;
import io.github.sessnode.Committed;
import io.github.sessnode.ConflictException;
import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessionVersion;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.SessnodeException;
import io.github.sessnode.UnavailableException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Commits changes to stored sessions, so that a detected change replaces only the value from which its object was read. Reading can
 * change an object's bytes too, and must not undo another request's write. Nodes know only a condition on the whole session, so a commit
 * with a detected change has that condition, and is built again after any parallel commit. It is safe for concurrent use.
 */
public final class Updater {
    private static final int ATTEMPTS_MAX = 50;
    /** The pause between two attempts is random. Its bound doubles each time, so that many parallel requests soon spread out. */
    private static final long PAUSE_FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long PAUSE_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final SessnodeClient client;
    private final Consumer<String> warn;
    private final LongAdder outdated = new LongAdder();

    /** Builds a commit from the changes as they are now. */
    public interface Attempt {
        /** Returns what {@code send} has returned, or null if there is nothing to commit. */
        Committed run(Function<Commit, Committed> send);
    }

    /** Makes an updater that tells {@code warn} of each change that it leaves out. */
    public Updater(SessnodeClient client, Consumer<String> warn) {
        this.client = client;
        this.warn = warn;
    }

    /** Returns how many detected changes were left out, because their attribute had a newer value. */
    public long outdatedCount() {
        return outdated.sum();
    }

    /** Runs attempts until one meets no parallel commit, and returns its result. */
    public Committed update(Changes changes, SessionVersion known, Attempt attempt) {
        try {
            return repeat(changes, known, attempt);
        } finally {
            changes.outdated().forEach(this::report);
        }
    }

    private Committed repeat(Changes changes, SessionVersion known, Attempt attempt) {
        if (changes.needsComparison()) {
            changes.compare(known, client.peek(known));
        }
        long pauseBoundNanos = PAUSE_FIRST_NANOS;
        for (int attempts = 1; attempts <= ATTEMPTS_MAX; attempts++) {
            try {
                return attempt.run(commit -> client.commit(changes.addConditionTo(commit)));
            } catch (SessnodeException e) {
                if (!changes.hasDetected() || !mayBeDueToParallelCommit(e)) {
                    throw e;
                }
                LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(pauseBoundNanos));
                pauseBoundNanos = Math.min(2 * pauseBoundNanos, PAUSE_MAX_NANOS);
                boolean hasLeftOut = changes.compare(known, client.peek(known));
                if (e instanceof SessionEndedException && !hasLeftOut) {
                    throw e;
                }
            }
        }
        throw new UnavailableException("other requests have changed the session during each of " + ATTEMPTS_MAX
                + " attempts to store a change in place; call setAttribute, which needs no condition", false, null);
    }

    /**
     * A commit that continues a login fails before its condition is checked, if that login has ended. In a failover a conflict comes as
     * an unknown outcome, but the unanswered attempt has the same condition, so it fails as well.
     */
    private static boolean mayBeDueToParallelCommit(SessnodeException failure) {
        if (failure instanceof SessionEndedException) {
            return true;
        }
        Throwable refusal = failure instanceof UnavailableException ? failure.getCause() : failure;
        return refusal instanceof ConflictException conflict && conflict.reason() == ConflictException.Reason.CHANGED;
    }

    private void report(String name) {
        outdated.increment();
        warn.accept("a change in place to attribute \"" + name + "\" was not stored, because another request has stored a newer value;"
                + " call setAttribute after a change, and make the fields transient that reading changes");
    }
}
