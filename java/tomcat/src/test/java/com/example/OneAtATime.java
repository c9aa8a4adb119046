package com.example;

import jakarta.servlet.ServletRequestEvent;
import jakarta.servlet.ServletRequestListener;
import java.util.concurrent.Semaphore;

/** Lets one request run at a time, under a lock that the request's stack does not show. */
public final class OneAtATime implements ServletRequestListener {
    private final Semaphore turn = new Semaphore(1);

    @Override
    public void requestInitialized(ServletRequestEvent event) {
        turn.acquireUninterruptibly();
    }

    @Override
    public void requestDestroyed(ServletRequestEvent event) {
        turn.release();
    }
}
