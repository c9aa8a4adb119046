package com.example;

import java.io.Serializable;
import java.util.ArrayList;

/** A cart without any lock. */
public final class Cart implements Serializable {
    private static final long serialVersionUID = 1;

    private final ArrayList<String> items = new ArrayList<>();
    private boolean busy;

    public void add(String item) {
        items.add(item);
    }

    /** Sets a flag during some work, and clears it in a finally block. It returns null, which suits a request without an answer. */
    public Object whileBusy(Runnable work) {
        busy = true;
        try {
            work.run();
        } finally {
            busy = false;
        }
        return null;
    }

    @Override
    public String toString() {
        return items.toString();
    }
}
