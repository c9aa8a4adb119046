package com.example;

import java.io.Serializable;

/** Shows its progress to readers that do not take the lock under which it runs. */
public final class Import implements Serializable {
    private static final long serialVersionUID = 1;

    private volatile int rows;

    public void run(Runnable afterRow) {
        synchronized (Import.class) {
            for (int row = 1; row <= 2; row++) {
                rows = row;
                afterRow.run();
            }
        }
    }

    @Override
    public String toString() {
        return "row " + rows;
    }
}
