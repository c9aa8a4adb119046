package io.github.sessnode.internal.locks;

/** What a thread's stack shows about the locks that it holds, from the least to the most. */
public enum Locking {
    /** The thread has nothing to release. */
    NONE,
    /** The thread has a transaction to end or a finally block to run, which may release a lock of any kind. */
    POSSIBLE,
    /** The thread has taken a lock and not released it. */
    CERTAIN;

    Locking max(Locking other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
