package com.example;

import org.springframework.beans.DirectFieldAccessor;

/** Jobs that are given their ledger. The class is outside our packages, so that it counts as an application's code. */
public final class Jobs {
    private Jobs() {
    }

    public static Runnable booking(Ledger ledger, Runnable halfway) {
        return () -> Guard.STATIC_MONITOR.hold(null, null, () -> ledger.book(halfway));
    }

    /** Waits without a lock, and then books. */
    public static void bookLater(Ledger ledger, Runnable preparation, Runnable halfway) {
        preparation.run();
        synchronized (Jobs.class) {
            ledger.book(halfway);
        }
    }

    /** Books twice under a lock of its own, which it frees in between. */
    public static void bookTwice(Ledger ledger, Runnable inFirst, Runnable between, Runnable inSecond) {
        Object lock = new Object();
        synchronized (lock) {
            ledger.book(inFirst);
        }
        between.run();
        synchronized (lock) {
            ledger.book(inSecond);
        }
    }

    /** Books one side, and balances it only if the payment fails. */
    public static synchronized void pay(Ledger ledger, Runnable payment) {
        ledger.bookSide(true);
        try {
            payment.run();
        } catch (IllegalStateException declined) {
            ledger.bookSide(false);
        }
    }

    public static synchronized void bookByReflection(Ledger ledger, Runnable halfway) {
        new DirectFieldAccessor(ledger).setPropertyValue("debit", 1);
        halfway.run();
        new DirectFieldAccessor(ledger).setPropertyValue("credit", 1);
    }
}
