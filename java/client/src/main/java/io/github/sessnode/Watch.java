package io.github.sessnode;

/** Waits for the end of one session; see {@link SessnodeClient#watch}. Only this library implements it. */
public interface Watch extends AutoCloseable {
    /** How the session ended. */
    enum End {
        /** It was logged out; or it got a new id, and the watch learned of that late. */
        DESTROYED,
        /** It got a new id. A watch does not follow, or whoever knew the old id would keep a connection after the login. */
        RENEWED,
        /** Its idle timeout or its deadline has passed. */
        EXPIRED,
        /** It never existed, was lost, or ended long ago. */
        NOT_FOUND
    }

    /** Cancels the watch. It does not wait for a callback that has begun. A watch whose callback was called needs no close. */
    @Override
    void close();
}
