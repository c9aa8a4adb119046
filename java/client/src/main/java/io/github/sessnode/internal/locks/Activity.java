package io.github.sessnode.internal.locks;

/**
 * What a thread that has a value is doing with it.
 *
 * @param locking whether it holds a lock under which it may have written to the value
 * @param isUnfinished whether its code shows an update that has begun and not ended
 */
public record Activity(Evidence locking, boolean isUnfinished) {
    /** The activity of a thread that is no reason to hold a value back. */
    public static final Activity NONE = new Activity(Evidence.NONE, false);

    /** Combines the activities of two threads of one request. */
    public Activity and(Activity other) {
        return new Activity(locking.max(other.locking), isUnfinished || other.isUnfinished);
    }

    /** Reports whether the value must not be stored. The parameters say which locks count if no unfinished update is visible. */
    public boolean holdsBack(boolean possibleLockCounts, boolean certainLockCounts) {
        return isUnfinished || locking == Evidence.POSSIBLE && possibleLockCounts || locking == Evidence.CERTAIN && certainLockCounts;
    }
}
