package io.github.sessnode.internal.locks;

import java.util.concurrent.atomic.AtomicBoolean;

/** Notices when code that works for one session makes a thread. Java tells that by asking for the new thread's inherited values. */
public final class Offspring {
    /** Its values have a class of the JDK, so that a thread keeps neither a session nor a class loader alive. */
    private static final ThreadLocal<AtomicBoolean> FLAG = new InheritableThreadLocal<>() {
        @Override
        protected AtomicBoolean childValue(AtomicBoolean flag) {
            flag.set(true);
            return flag;
        }
    };

    private final AtomicBoolean exists = new AtomicBoolean();

    /** Counts the threads that this thread makes from now on, until it works for another session. */
    public void watchCaller() {
        FLAG.set(exists);
    }

    public boolean exists() {
        return exists.get();
    }
}
