package com.example;

import java.util.List;

/** The class is outside our packages, so that it counts as an application's code. */
public final class Carts {
    private Carts() {
    }

    /** Returns a job that replaces the contents of a cart under a lock that is no part of the session. */
    public static Runnable replacing(List<Object> cart, String item, Runnable halfway) {
        return () -> replace(Carts.class, cart, item, halfway);
    }

    /** Replaces the contents of a cart. Its lock hides that the cart is empty in between. */
    public static void replace(Object lock, List<Object> cart, String item, Runnable halfway) {
        synchronized (lock) {
            cart.clear();
            halfway.run();
            cart.add(item);
        }
    }
}
