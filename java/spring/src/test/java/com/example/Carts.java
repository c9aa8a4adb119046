package com.example;

import jakarta.servlet.http.HttpSession;
import java.util.List;

/** The class is outside our packages, so that it counts as an application's code. */
public final class Carts {
    private Carts() {
    }

    /** Returns a job that replaces the contents of a cart under a lock that is no part of the session. */
    public static Runnable replacing(List<Object> cart, String item, Runnable halfway) {
        return () -> replace(Carts.class, cart, item, halfway);
    }

    /** Gets the cart from a session, replaces its contents and sets it. */
    @SuppressWarnings("unchecked")
    public static void replaceIn(HttpSession session, String item, Runnable halfway) {
        List<Object> cart = (List<Object>) session.getAttribute("cart");
        replace(Carts.class, cart, item, halfway);
        session.setAttribute("cart", cart);
    }

    /** Gets the carts of two sessions, and moves the item of the second to the first. */
    @SuppressWarnings("unchecked")
    public static void takeOver(HttpSession session, HttpSession other, Runnable halfway) {
        List<Object> cart = (List<Object>) session.getAttribute("cart");
        List<Object> offer = (List<Object>) other.getAttribute("cart");
        replace(Carts.class, cart, (String) offer.get(0), halfway);
        session.setAttribute("cart", cart);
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
