package com.example;

import java.io.Serializable;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/** Its two numbers are equal, except during a booking. */
public final class Ledger implements Serializable {
    private static final long serialVersionUID = 1;

    final ReentrantLock lock = new ReentrantLock();
    final transient Lock transientLock = new ReentrantLock();
    private int debit;
    private int credit;
    private volatile boolean isAudited; // No booking writes this, so it must not make a booking look like a report of progress.

    public void book(Runnable halfway) {
        debit++;
        halfway.run();
        credit++;
    }

    void bookSide(boolean isDebit) {
        debit += isDebit ? 1 : 0;
        credit += isDebit ? 0 : 1;
    }

    @Override
    public String toString() {
        return debit + "/" + credit;
    }
}
