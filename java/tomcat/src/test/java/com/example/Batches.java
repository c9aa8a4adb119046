package com.example;

import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** Work that takes several steps. The class is outside our packages, so that it counts as an application's code. */
public final class Batches {
    private Batches() {
    }

    /** Books one side in each round of a loop, so that it waits at the same line before and during the update. */
    public static void bookInRounds(Ledger ledger, Runnable beforeRound) {
        for (int round = 0; round < 2; round++) {
            beforeRound.run();
            ledger.bookSide(round == 0);
        }
    }

    /** Copies a value to a list of its own under a monitor, and wakes too often for its CPU time to tell anything. */
    public static synchronized String export(Object value, CountDownLatch started, CountDownLatch done) throws InterruptedException {
        List<String> rows = new ArrayList<>();
        while (done.getCount() > 0) {
            rows.add(value.toString());
            started.countDown();
            Thread.sleep(5);
        }
        return rows.toString();
    }

    /** Gets the ledgers of two sessions, and then books in both. */
    public static synchronized void transfer(HttpSession from, HttpSession to, Runnable halfway) {
        Ledger source = (Ledger) from.getAttribute("ledger");
        Ledger target = (Ledger) to.getAttribute("ledger");
        source.book(() -> target.book(halfway));
        from.setAttribute("ledger", source);
        to.setAttribute("ledger", target);
    }

    /** Gets the ledgers of all sessions at one line, and then books in the first. */
    public static synchronized void bookInFirst(List<HttpSession> sessions, Runnable halfway) {
        List<Ledger> ledgers = sessions.stream().map(session -> (Ledger) session.getAttribute("ledger")).toList();
        ledgers.get(0).book(halfway);
        sessions.get(0).setAttribute("ledger", ledgers.get(0));
    }

    /** Books in a lambda that has ended before the wait begins. */
    public static Object bookAndWait(Ledger ledger, Runnable wait) {
        List.of(true, false).forEach(isDebit -> ledger.bookSide(isDebit));
        wait.run();
        return null;
    }

    /** Returns a task that replaces the items in two steps, without any lock. */
    public static Runnable replacing(List<Object> cart, Runnable halfway) {
        return () -> {
            cart.clear();
            halfway.run();
            cart.add("new");
        };
    }
}
