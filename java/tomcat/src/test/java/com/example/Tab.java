package com.example;

import jakarta.servlet.http.HttpSession;
import java.util.List;
import java.util.function.Supplier;

/** Stands for the WebSocket endpoint of one browser tab, whose methods are synchronized. */
public record Tab(HttpSession session) {
    /** Adds an item to the cart, and returns what a view shows once the cart is set. */
    @SuppressWarnings("unchecked")
    public synchronized String add(String item, Runnable beforeSet, Supplier<String> view) {
        List<Object> cart = (List<Object>) session.getAttribute("cart");
        synchronized (cart) {
            cart.add(item);
        }
        beforeSet.run();
        session.setAttribute("cart", cart);
        return view.get();
    }
}
