package com.example;

import java.util.ArrayList;
import java.util.List;

/** Each method waits under a lock until it is interrupted. Some have changed their argument by then, and would change it again. */
public final class Edits {
    /** A value of the application's own class. */
    public static final class Order {
        private final List<String> items = new ArrayList<>();
        private final int[] totals = new int[1];

        public List<Object> parts() {
            return List.of(items, totals);
        }

        @Override
        public String toString() {
            return items + " " + totals[0];
        }
    }

    private interface Pricing {
        void apply(Order order);
    }

    private final Pricing pricing = order -> order.totals[0]++;

    public synchronized void throughFields(Order order) throws InterruptedException {
        order.items.add("tea");
        Thread.sleep(Long.MAX_VALUE);
        order.totals[0]++;
    }

    public synchronized void throughAnInterface(Order order) throws InterruptedException {
        pricing.apply(order);
        Thread.sleep(Long.MAX_VALUE);
        pricing.apply(order);
    }

    public synchronized void inALambdaInALoop(Order order) throws InterruptedException {
        while (true) {
            List.of("tea").forEach(item -> order.items.add(item));
            Thread.sleep(Long.MAX_VALUE);
        }
    }

    public synchronized void inAnotherBranch(Order order) throws InterruptedException {
        switch (order.items.size()) {
            case 1 -> order.items.add("tea");
            case 0 -> Thread.sleep(Long.MAX_VALUE);
            default -> order.items.clear();
        }
    }

    public synchronized void onACopy(Order order) throws InterruptedException {
        List<String> rows = new ArrayList<>(order.items);
        rows.add("total " + order.items.size());
        Thread.sleep(Long.MAX_VALUE);
        rows.clear();
    }

    public synchronized void onAListThatMayBeNew(Order order) throws InterruptedException {
        List<String> rows = order.items != null ? order.items : new ArrayList<>();
        rows.add("tea");
        Thread.sleep(Long.MAX_VALUE);
        rows.clear();
    }
}
