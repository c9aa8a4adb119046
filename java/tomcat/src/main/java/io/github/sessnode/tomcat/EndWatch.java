package io.github.sessnode.tomcat;

import io.github.sessnode.SessionVersion;
import io.github.sessnode.Watch;

/** Drops a copy as soon as its session ends on any server. It follows the changes of id that this server makes. */
final class EndWatch {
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
            watch = store.client.watch(id, end -> ended(id));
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
