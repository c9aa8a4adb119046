package io.github.sessnode.internal.cluster;

/**
 * Limits retries to a tenth of all requests, plus a reserve for failovers. Without it, a slow node would get every request several times.
 * Retries after a lost connection or a change of primary are free.
 */
final class RetryBudget {
    private static final int REQUESTS_PER_RETRY = 10;
    private static final int RESERVE = 256;

    /** In tenths of a retry. */
    private int spent;

    /** Counts a request. */
    void earn() {
        spent = Math.max(0, spent - 1);
    }

    /** Reports whether a retry is allowed, and charges it. */
    boolean spend() {
        if (spent > REQUESTS_PER_RETRY * (RESERVE - 1)) {
            return false;
        }
        spent += REQUESTS_PER_RETRY;
        return true;
    }
}
