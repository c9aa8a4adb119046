package io.github.sessnode;

/**
 * Bounds the number of sessions that one user can have. It holds under simultaneous logins on different servers, and through a failover.
 *
 * @param sessions the limit, at most {@link #SESSIONS_MAX}; zero means that there is none
 * @param refuse whether a login at the limit fails with {@link LoginRefusedException}; otherwise it ends the least recently used session
 */
public record UserLimit(int sessions, boolean refuse) {
    /** The highest limit. */
    public static final int SESSIONS_MAX = 100_000;
    /** Allows any number of sessions. */
    public static final UserLimit NONE = new UserLimit(0, false);

    /** Throws an {@link IllegalArgumentException} if the limit is out of range. */
    public UserLimit {
        if (sessions < 0 || sessions > SESSIONS_MAX || refuse && sessions == 0) {
            throw new IllegalArgumentException("the limit is " + sessions + " sessions for a user; use 1 to " + SESSIONS_MAX);
        }
    }

    /** Returns a limit at which a login ends the least recently used session. */
    public static UserLimit of(int sessions) {
        return new UserLimit(sessions, false);
    }

    /** Returns a limit at which a login is refused. */
    public static UserLimit refusing(int sessions) {
        return new UserLimit(sessions, true);
    }
}
