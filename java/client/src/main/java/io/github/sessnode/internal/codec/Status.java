package io.github.sessnode.internal.codec;

/** The statuses of a {@link Reply}. */
public final class Status {
    public static final int OK = 0;
    public static final int NOT_FOUND = 1;
    public static final int DESTROYED = 2;
    public static final int EXISTS = 3;
    public static final int CHANGED = 4;
    public static final int TOO_LARGE = 5;
    public static final int BAD_REQUEST = 6;
    public static final int NOT_PRIMARY = 7;
    public static final int UNAVAILABLE = 8;
    public static final int NOT_ENOUGH_COPIES = 9;
    public static final int OVERLOADED = 10;
    public static final int TOO_LATE = 11;
    public static final int OVER_CAPACITY = 12;
    public static final int FORBIDDEN = 13;
    public static final int LOCKED = 14;
    public static final int LOCK_LOST = 15;
    public static final int EXPIRED = 16;
    public static final int TOO_MANY_ATTRIBUTES = 17;

    private Status() {
    }

    /** Reports whether the same request should be sent again. */
    public static boolean isRetryable(int status) {
        return status == NOT_PRIMARY || status == UNAVAILABLE || status == OVERLOADED;
    }
}
