package io.github.sessnode.internal.web;

import io.github.sessnode.LoginRefusedException;
import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.UnavailableException;
import io.github.sessnode.User;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Looks for the sessions that need an {@link Adoption}, so that logouts and limits need not wait for their next requests. It runs once,
 * when this server first needs a user's sessions. Most applications have no such session, so it ends after a sample without one. It also
 * ends when the client is closed.
 */
public final class AdoptionSearch {
    /** The search ends after this many sessions in a row that need nothing. */
    public static final int SAMPLE_SESSIONS = 1000;

    /** Callers wait only this long after the start of the search. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Adoption adoption;
    private final Executor executor;
    private Run run; // This is guarded by this, and is null before the first use.

    /** The executor runs the search on another thread. */
    public AdoptionSearch(Adoption adoption, Executor executor) {
        this.adoption = adoption;
        this.executor = executor;
    }

    /** Returns a user's operations after {@link #await}. Their logouts end all sessions that they find, and fail if more may be unnamed. */
    public User user(String principal) {
        User user = adoption.client().user(principal);
        return await() ? user : user.afterLogout(() -> {
            throw new UnavailableException("sessions may remain, because this server has not finished naming the users of older sessions;"
                    + " try again", true, null);
        });
    }

    /** Starts the search unless it runs or has succeeded, and waits for it. Returns false if it has failed, or still finds sessions. */
    public boolean await() {
        Run current = started();
        try {
            current.done.get(current.patienceEnd - System.nanoTime(), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return !current.hasFoundAny;
        } catch (ExecutionException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private synchronized Run started() {
        if (run == null || run.done.isCompletedExceptionally()) {
            run = new Run();
        }
        return run;
    }

    /** Reports whether a session has needed an adoption. */
    private boolean adopt(String id) {
        try {
            return SessnodeClient.isId(id) && adoption.adopt(adoption.client().peek(id));
        } catch (SessionEndedException e) {
            return false;
        } catch (LoginRefusedException blocked) {
            return true; // The session has ended.
        }
    }

    /** One attempt at the search, which starts at once. */
    private final class Run {
        private final long patienceEnd = System.nanoTime() + PATIENCE_NANOS;
        private final CompletableFuture<Void> done;
        private volatile boolean hasFoundAny;
        private int needlessInARow; // Only the search's thread uses this.

        Run() {
            done = CompletableFuture.runAsync(() -> adoption.client().visitSessions(this::visit), executor);
        }

        private boolean visit(String id) {
            if (adopt(id)) {
                hasFoundAny = true;
                needlessInARow = 0;
            } else {
                needlessInARow++;
            }
            return needlessInARow < SAMPLE_SESSIONS;
        }
    }
}
