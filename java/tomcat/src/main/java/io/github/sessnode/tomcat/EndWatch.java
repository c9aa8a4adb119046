package io.github.sessnode.tomcat;

import io.github.sessnode.SessionVersion;
import io.github.sessnode.Watch;
import java.util.concurrent.TimeUnit;

/** Drops a copy when its session ends on any server. It follows the changes of id that this server makes. */
final class EndWatch {
    /** After a timeout the copy stays this long, so that the listeners find its local values if the event comes to this server. */
    private static final int EVENT_WAIT_MILLIS = 2_000;

    private final Store store;
    private final SessnodeSession session;

    // The monitor guards these fields.
    private Watch watch; // null: none
    private String watchedId;

    EndWatch(Store store, SessnodeSession session) {
        this.store = store;
        this.session = session;
    }

    /** Watches the id under which the session is stored. */
    synchronized void follow() {
        SessionVersion version = session.stored.version();
        if (version != null && !version.id().equals(watchedId)) {
            stop();
            String id = version.id();
            watchedId = id;
            watch = store.client.watch(id, end -> {
                if (end == Watch.End.EXPIRED) {
                    store.timer.schedule(() -> ended(id), EVENT_WAIT_MILLIS, TimeUnit.MILLISECONDS);
                } else {
                    ended(id);
                }
            });
        }
    }

    synchronized void stop() {
        if (watch != null) {
            watch.close();
        }
        watch = null;
        watchedId = null;
    }

    private void ended(String id) {
        if (id.equals(session.stored.id())) {
            session.drop();
        }
    }
}
