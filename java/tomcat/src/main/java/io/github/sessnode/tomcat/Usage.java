package io.github.sessnode.tomcat;

import java.util.ArrayList;
import java.util.List;

/**
 * Counts who uses a copy of a session, and knows what the last user must do. Its monitor guards its fields, and also the session's id and
 * validity. The session's own monitor cannot, because Tomcat holds that while listeners run.
 */
final class Usage {
    /** What a user that leaves must do next. */
    enum Duty { NONE, COMMIT, END }

    private int users;
    private boolean usedOutsideScope;
    private boolean isDropped;
    private boolean endsByEvent;
    /** The threads that have loaded the session, and are between its {@code access} and {@code endAccess}. */
    private final List<Thread> accessing = new ArrayList<>(1);
    private volatile long usedNanos = System.nanoTime();

    /** Counts a user. Each must call {@link OutsideAccess#release}. */
    synchronized void retain() {
        usedNanos = System.nanoTime();
        users++;
    }

    /** Uncounts a user, unless it is the last one and changes were left to it while it committed. */
    synchronized Duty leave() {
        if (users == 1 && usedOutsideScope) {
            return Duty.COMMIT;
        }
        users = Math.max(0, users - 1);
        if (users > 0) {
            return Duty.NONE;
        }
        accessing.clear();
        return isDropped ? Duty.END : Duty.NONE;
    }

    synchronized boolean isInUse() {
        return users > 0;
    }

    long usedNanos() {
        return usedNanos;
    }

    /** Notes that a value was handed out outside a scope. It may be changed in place before the access ends. */
    synchronized void noteOutsideRead() {
        usedOutsideScope |= users > 0;
    }

    /** Notes a change outside a scope. If there is no user to commit it, the caller becomes one, and the result is true. */
    synchronized boolean noteOutsideChange() {
        usedOutsideScope = true;
        if (users > 0) {
            return false;
        }
        users++;
        return true;
    }

    /** Reports whether something may have changed outside a scope. The last user takes that news, and must commit. */
    synchronized boolean takeOutsideUse() {
        boolean wasUsed = usedOutsideScope;
        if (users == 1) {
            usedOutsideScope = false;
        }
        return wasUsed;
    }

    synchronized void beginAccess() {
        if (!isAccessing()) {
            accessing.add(Thread.currentThread());
        }
    }

    /** Ends this thread's access. It also does when the thread leaves an asynchronous request to another. */
    synchronized void endAccess() {
        accessing.remove(Thread.currentThread());
    }

    synchronized boolean isAccessing() {
        return accessing.contains(Thread.currentThread());
    }

    /** Makes the last user end the copy. */
    synchronized void drop() {
        isDropped = true;
    }

    synchronized boolean isDropped() {
        return isDropped;
    }

    /** Leaves the end of the copy to an event, and reports whether that was possible. */
    synchronized boolean reserveForEvent() {
        if (users > 0 || endsByEvent) {
            return false;
        }
        endsByEvent = true;
        return true;
    }

    synchronized boolean endsByEvent() {
        return endsByEvent;
    }
}
