package com.example;

import java.io.PrintWriter;
import java.io.Writer;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/** Each method waits until it is interrupted. The class is outside our packages, so that it counts as an application's code. */
public final class Waits {
    private final Lock lock = new ReentrantLock();
    private final CountDownLatch never = new CountDownLatch(1);

    public void beforeLock() throws InterruptedException {
        never.await();
        lock.lock();
        lock.unlock();
    }

    public void underLock() throws InterruptedException {
        lock.lock();
        try {
            never.await();
        } finally {
            lock.unlock();
        }
    }

    public void afterLock() throws InterruptedException {
        lock.lock();
        lock.unlock();
        never.await();
    }

    public void underMonitor() throws InterruptedException {
        synchronized (this) {
            never.await();
        }
    }

    public synchronized void inSynchronizedMethod() throws InterruptedException {
        never.await();
    }

    public synchronized void onMonitor() throws InterruptedException {
        wait();
    }

    public void withOpenWriter() throws InterruptedException {
        try (PrintWriter out = new PrintWriter(Writer.nullWriter())) {
            never.await();
            out.println();
        }
    }

    public void asSubscriber() throws InterruptedException {
        Set<Object> subscribers = new HashSet<>();
        subscribers.add(this);
        try {
            never.await();
        } finally {
            subscribers.remove(this);
        }
    }

    public void beforeInnerLock() throws InterruptedException {
        lock.lock();
        try {
            never.await();
            lock.lock();
            lock.unlock();
        } finally {
            lock.unlock();
        }
    }

    public void underForeignLock() throws InterruptedException {
        Lock foreign = new ReentrantLock();
        foreign.lock();
        try {
            never.await();
        } finally {
            foreign.unlock();
        }
    }

    public void inQueueUnderLock() throws InterruptedException {
        lock.lock();
        try {
            new LinkedBlockingQueue<>().take();
        } finally {
            lock.unlock();
        }
    }

    public void onCondition() throws InterruptedException {
        lock.lock();
        try {
            lock.newCondition().await();
        } finally {
            lock.unlock();
        }
    }

    public void onConditionUnderOuterLock() throws InterruptedException {
        Lock foreign = new ReentrantLock();
        foreign.lock();
        try {
            onCondition();
        } finally {
            foreign.unlock();
        }
    }
}
