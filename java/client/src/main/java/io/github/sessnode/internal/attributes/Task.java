package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.locks.Place;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The work that a thread does for one session, outside any request. A pooled thread never tells when that ends, but it then runs another
 * method, or gets an object of another session.
 *
 * @param method the application's outermost method, or "" if there is none
 * @param session a token that stands for the session
 * @param lastSession the token of the session from which the thread has last got an object
 */
record Task(String method, Object session, AtomicReference<Object> lastSession) {
    /** Its values have only the JDK's classes, so that a thread keeps neither a session nor a class loader alive. */
    private static final ThreadLocal<AtomicReference<Object>> LAST_SESSION = ThreadLocal.withInitial(AtomicReference::new);

    /** Notes that this thread now works for a session. */
    static Task begin(Object session) {
        LAST_SESSION.get().set(session);
        return new Task(Place.of(Thread.currentThread()).task(), session, LAST_SESSION.get());
    }

    /** Reports whether the thread, which is at the given place, still does this work. */
    boolean runsAt(Place place) {
        return lastSession.get() == session && method.equals(place.task());
    }
}
