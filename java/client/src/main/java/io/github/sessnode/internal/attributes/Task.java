package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.locks.Place;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The work that a thread does for one session, outside any request. A pooled thread never tells when that ends, but it then runs another
 * method, or gets an object of another session at the same place in the code.
 *
 * @param method the application's outermost method, or "" if there is none
 * @param session a token that stands for the session
 * @param lastSession the token of the session from which the thread has last got an object at that place
 */
record Task(String method, Object session, AtomicReference<Object> lastSession) {
    private static final int PLACES_MAX = 256;
    /** Its values have only the JDK's classes, so that a thread keeps neither a session nor a class loader alive. */
    private static final ThreadLocal<Map<Integer, AtomicReference<Object>>> BY_PLACE = ThreadLocal.withInitial(HashMap::new);

    /** Notes that this thread now works for a session. */
    static Task begin(Object session) {
        Place place = Place.of(Thread.currentThread());
        if (BY_PLACE.get().size() >= PLACES_MAX) {
            BY_PLACE.remove();
        }
        AtomicReference<Object> last = BY_PLACE.get().computeIfAbsent(place.frames().hashCode(), key -> new AtomicReference<>());
        last.set(session);
        return new Task(place.task(), session, last);
    }

    /** Reports whether the thread, which runs the given method, still does this work. */
    boolean continuesIn(String outermostMethod) {
        return lastSession.get() == session && method.equals(outermostMethod);
    }
}
