package io.github.sessnode.tomcat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tries again soon to store the objects that a commit has held back, because the visitor's next change on another server would replace
 * them. The pauses grow, because a job can hold an object for hours.
 */
final class Retries {
    private static final int PAUSE_MIN_MILLIS = 50;
    private static final int PAUSE_MAX_MILLIS = 5_000;

    private final Store store;
    private final SessnodeSession session;
    private final AtomicBoolean isRunning = new AtomicBoolean();

    Retries(Store store, SessnodeSession session) {
        this.store = store;
        this.session = session;
    }

    /** Begins the attempts if an object is held back, unless they have begun. */
    void begin() {
        if (isNeeded() && isRunning.compareAndSet(false, true)) {
            schedule(PAUSE_MIN_MILLIS);
        }
    }

    private void schedule(int pauseMillis) {
        store.timer.schedule(() -> attempt(pauseMillis), pauseMillis, TimeUnit.MILLISECONDS);
    }

    private void attempt(int pauseMillis) {
        store.callApplication(session::commitPostponed);
        if (isNeeded()) {
            schedule(Math.min(pauseMillis + pauseMillis / 2, PAUSE_MAX_MILLIS));
        } else {
            isRunning.set(false);
            begin(); // Another commit may have held an object back meanwhile.
        }
    }

    private boolean isNeeded() {
        return session.hasPostponed();
    }
}
