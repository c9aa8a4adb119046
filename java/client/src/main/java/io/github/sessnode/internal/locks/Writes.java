package io.github.sessnode.internal.locks;

import java.util.Set;

/**
 * What the code around a place shows about writes to a value.
 *
 * @param before the writes that can have run on the way to the place, apart from earlier rounds of a loop
 * @param after the writes that can follow, apart from catch blocks
 * @param onFailure the writes that can follow only after an exception was caught
 * @param inLoop the writes that can run between two visits of the place
 * @param isDelegated whether the code has made a lambda that writes, which another thread may be running
 * @param canReach whether the code may have the value although it never asked the session for it
 * @param publishes whether one of the writes is to a volatile field or an atomic variable, or is a synchronized method of the value
 * @param loopLines the lines of the loops around a single frame
 */
record Writes(Evidence before, Evidence after, Evidence onFailure, Evidence inLoop, boolean isDelegated, boolean canReach,
        boolean publishes, Set<Integer> loopLines) {
    static final Writes NONE = new Writes(Evidence.NONE, Evidence.NONE, Evidence.NONE, Evidence.NONE, false, false, false, Set.of());
    static final Writes UNKNOWN = new Writes(Evidence.POSSIBLE, Evidence.POSSIBLE, Evidence.POSSIBLE, Evidence.POSSIBLE,
            false, false, false, Set.of());

    /** Combines the writes of two frames of one stack. */
    Writes and(Writes other) {
        return new Writes(before.max(other.before), after.max(other.after), onFailure.max(other.onFailure), inLoop.max(other.inLoop),
                isDelegated || other.isDelegated, canReach || other.canReach, publishes || other.publishes, Set.of());
    }

    boolean areAbsent() {
        return before.max(after).max(inLoop) == Evidence.NONE;
    }

    /** Reports whether a catch block may still take back what was written. */
    boolean mayBeUndone() {
        return before == Evidence.CERTAIN && onFailure == Evidence.CERTAIN;
    }

    /** Reports whether the place lies between two writes. Only a lock makes one update of several rounds of a loop. */
    boolean surround(boolean isLocked) {
        return before == Evidence.CERTAIN && after == Evidence.CERTAIN || isLocked && inLoop == Evidence.CERTAIN;
    }
}
