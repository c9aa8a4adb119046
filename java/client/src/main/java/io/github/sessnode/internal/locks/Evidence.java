package io.github.sessnode.internal.locks;

/** How clearly a thread's code shows a lock or a write, from the least to the most. */
public enum Evidence {
    /** The code has no sign of it. */
    NONE,
    /** The code may hide it. A finally block can release a lock of any kind, and a call of unknown code can write anything. */
    POSSIBLE,
    /** The code takes a lock and has not released it, or writes to one of the value's types. */
    CERTAIN;

    Evidence max(Evidence other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
