package io.github.sessnode.tomcat;

import io.github.sessnode.SessnodeClient;
import io.github.sessnode.internal.attributes.Serializer;
import io.github.sessnode.internal.codec.Ids;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.juli.logging.Log;

/** What the sessions of a context share from its start to its stop. */
final class Store {
    private static final int WARNINGS_MAX = 1_000;
    private static final long FAILURE_LOG_INTERVAL_NANOS = 10_000_000_000L;

    final Log log;
    final LongAdder loads = new LongAdder();
    final LongAdder commits = new LongAdder();
    final SessnodeManager manager;
    final Settings settings;
    final CookieIds ids;
    final Serializer serializer;
    final Serializer loginSerializer;
    final Principals principals;
    final SavedRequests savedRequests;
    final SessnodeClient client;

    private final ClassLoader loader;
    private final Set<String> warned = ConcurrentHashMap.newKeySet();
    private final AtomicLong failureLoggedNanos = new AtomicLong(System.nanoTime() - FAILURE_LOG_INTERVAL_NANOS);

    /** Starts the client, which the caller must close. */
    Store(SessnodeManager manager, Settings settings) {
        this.manager = manager;
        this.settings = settings;
        log = manager.getContext().getLogger();
        ids = new CookieIds(manager.getJvmRoute());
        loader = manager.getContext().getLoader().getClassLoader();
        String filter = manager.getSessionAttributeValueClassNameFilter();
        Predicate<String> classNames = filter == null ? name -> true : Pattern.compile(filter).asMatchPredicate();
        serializer = new Serializer(loader, classNames, settings.serialFilter);
        loginSerializer = Login.serializer(loader, classNames, settings.serialFilter);
        principals = new Principals(this);
        savedRequests = new SavedRequests(this);
        client = settings.connect();
    }

    /** Runs a listener with the application's class loader, and logs what it throws. */
    void callApplication(Runnable listener) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            listener.run();
        } catch (RuntimeException | LinkageError e) {
            log.error(describe("a session listener failed"), e);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** Logs a problem with an attribute, once for each text. */
    void warnOnce(String problem, Throwable cause) {
        if (warned.size() < WARNINGS_MAX && warned.add(problem)) {
            log.warn(describe(problem + (cause == null ? "" : ": " + cause)));
        }
    }

    /** Logs why a request failed, but not for each request of an outage. */
    void logFailure(RuntimeException cause) {
        long now = System.nanoTime();
        long last = failureLoggedNanos.get();
        if (now - last >= FAILURE_LOG_INTERVAL_NANOS && failureLoggedNanos.compareAndSet(last, now)) {
            log.error(describe("a request failed, because its session was not loaded or saved: " + cause.getMessage()));
        }
    }

    /** Returns a line for the log. */
    String describe(String message) {
        return Ids.printable("sessnode, context " + settings.contextName + ": " + message);
    }
}
