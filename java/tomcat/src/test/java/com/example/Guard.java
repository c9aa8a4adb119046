package com.example;

import jakarta.servlet.http.HttpSession;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** The locks with which applications guard an object. The class is outside our packages, so that it counts as an application's code. */
public enum Guard {
    SESSION, OBJECT, STATIC_MONITOR, LOCK_IN_OBJECT, TRANSIENT_LOCK, STATIC_LOCK, LOCK_OF_SERVICE, SEMAPHORE, WRAPPER, OWN_LOCK,
    DATABASE_ROW, SPRING_TRANSACTION, MAP_ENTRY, FLAG, EXECUTOR;

    private static final Lock GLOBAL = new ReentrantLock();
    private static final Map<String, Lock> BY_SESSION = new ConcurrentHashMap<>();
    private static final Map<String, String> ENTRIES = new ConcurrentHashMap<>();
    private static final Semaphore PERMIT = new Semaphore(1);
    private static final Set<String> BUSY = ConcurrentHashMap.newKeySet();
    private static final AtomicBoolean RAISED = new AtomicBoolean();
    private static final Executor ACTOR = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
    private static final String LOCK_ROW = "select * from accounts for update";

    private static final class Door {
        static void open() {
            PERMIT.acquireUninterruptibly();
        }

        static void shut() {
            PERMIT.release();
        }
    }

    private static final class Database {
        static final DataSource SOURCE = new DriverManagerDataSource("jdbc:h2:mem:bank;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=120000");

        static {
            new JdbcTemplate(SOURCE).execute("create table accounts (id int) as select 1");
        }
    }

    /** Makes a booking in the session's ledger. It returns null, which suits a request without an answer. */
    public Object book(HttpSession session, Runnable halfway) {
        Ledger ledger = (Ledger) session.getAttribute("ledger");
        return hold(session, () -> ledger.book(halfway));
    }

    /** Gets the session's ledger, and does some work under the lock. It returns null. */
    public Object hold(HttpSession session, Runnable work) {
        return hold(session, (Ledger) session.getAttribute("ledger"), work);
    }

    /** Does some work under the lock, without asking the session for anything. It returns null. */
    public Object hold(HttpSession session, Ledger ledger, Runnable work) {
        switch (this) {
            case SESSION -> underMonitor(session, work);
            case OBJECT -> underMonitor(ledger, work);
            case STATIC_MONITOR -> underMonitor(Guard.class, work);
            case LOCK_IN_OBJECT -> underLock(ledger.lock, work);
            case TRANSIENT_LOCK -> underLock(ledger.transientLock, work);
            case STATIC_LOCK -> underLock(GLOBAL, work);
            case LOCK_OF_SERVICE -> underLock(BY_SESSION.computeIfAbsent(session.getId(), id -> new ReentrantLock()), work);
            case SEMAPHORE -> withPermit(work);
            case WRAPPER -> behindDoor(work);
            case OWN_LOCK -> whileBusy(session.getId(), work);
            case DATABASE_ROW -> withRow(work);
            case MAP_ENTRY -> ENTRIES.compute(session.getId(), (id, none) -> {
                work.run();
                return id;
            });
            case FLAG -> underFlag(work);
            case EXECUTOR -> CompletableFuture.runAsync(work, ACTOR).join();
            default -> inTransaction(work);
        }
        return null;
    }

    private static void underMonitor(Object monitor, Runnable work) {
        synchronized (monitor) {
            work.run();
        }
    }

    private static void underLock(Lock lock, Runnable work) {
        lock.lock();
        work.run();
        lock.unlock();
    }

    private static void withPermit(Runnable work) {
        PERMIT.acquireUninterruptibly();
        work.run();
        PERMIT.release();
    }

    private static void behindDoor(Runnable work) {
        Door.open();
        work.run();
        Door.shut();
    }

    private static void whileBusy(String id, Runnable work) {
        while (!BUSY.add(id)) {
            LockSupport.parkNanos(100_000);
        }
        try {
            work.run();
        } finally {
            BUSY.remove(id);
        }
    }

    private static void underFlag(Runnable work) {
        while (!RAISED.compareAndSet(false, true)) {
            LockSupport.parkNanos(100_000);
        }
        work.run();
        RAISED.set(false);
    }

    private static void withRow(Runnable work) {
        try (Connection connection = Database.SOURCE.getConnection()) {
            connection.setAutoCommit(false);
            connection.createStatement().execute(LOCK_ROW);
            work.run();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void inTransaction(Runnable work) {
        new TransactionTemplate(new DataSourceTransactionManager(Database.SOURCE)).executeWithoutResult(status -> {
            new JdbcTemplate(Database.SOURCE).execute(LOCK_ROW);
            work.run();
        });
    }
}
