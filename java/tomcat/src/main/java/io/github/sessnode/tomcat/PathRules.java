package io.github.sessnode.tomcat;

import jakarta.servlet.ServletException;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.catalina.Context;
import org.apache.catalina.Pipeline;
import org.apache.catalina.Valve;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.core.StandardPipeline;
import org.apache.catalina.valves.rewrite.RewriteValve;

/**
 * Applies a context's skipPaths and peekPaths. Other valves ask for the session before its {@link RequestScope} opens, and Tomcat does
 * not tell a manager which request asks. So if either setting is used, this is the engine's first valve, and notes the request.
 */
final class PathRules implements Valve {
    private static final String ARRIVED_AS_PEEK = PathRules.class.getName();
    private static final String SKIPPED = ARRIVED_AS_PEEK + ".skipped";
    private static final String ACCESS_OPEN = ARRIVED_AS_PEEK + ".accessOpen";

    private final Context context;
    private final Settings settings;
    private final ThreadLocal<Request> current = new ThreadLocal<>();
    private volatile Pipeline pipeline; // This is null unless the valve is installed.
    private volatile Valve next;

    PathRules(Context context, Settings settings) {
        this.context = context;
        this.settings = settings;
    }

    /** Puts this valve first. Tomcat can only append a valve, and stops those that are taken out to be appended again. */
    void install() {
        if (settings.skipPaths == null && settings.peekPaths == null) {
            return;
        }
        Pipeline engine = context.getParent().getParent().getPipeline();
        try {
            Field first = StandardPipeline.class.getDeclaredField("first");
            first.setAccessible(true);
            synchronized (engine) {
                next = engine.getFirst();
                first.set(engine, this);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("this Tomcat's pipeline does not support skipPaths and peekPaths; remove them", e);
        }
        pipeline = engine;
    }

    void remove() {
        Pipeline engine = pipeline;
        if (engine != null) {
            synchronized (engine) {
                engine.removeValve(this);
            }
        }
    }

    /** Reports whether a request, which may be null, loads no session. A protected path needs the principal in the session. */
    boolean skips(Request request) {
        return settings.skipPaths != null && request != null && (request.getNote(SKIPPED) == this || matches(settings.skipPaths, request))
                && context.getRealm().findSecurityConstraints(request, context) == null;
    }

    /** Like {@link #skips}, for a request that reaches its context. The context's own valves cannot end a skip by rewriting the path. */
    boolean skipsInContext(Request request) {
        boolean skips = skips(request);
        if (skips) {
            request.setNote(SKIPPED, this);
        }
        return skips;
    }

    /** Reports whether an earlier lookup has left it to the scope to count the access. */
    boolean isAccessOpen(Request request) {
        return pipeline != null && request.getNote(ACCESS_OPEN) == this;
    }

    /** Reports whether a request is no access, by its path before or after a valve has rewritten it. */
    boolean peeks(Request request) {
        return settings.peekPaths != null && (request.getNote(ARRIVED_AS_PEEK) == this || matches(settings.peekPaths, request));
    }

    /** Returns the request that this thread's valves handle, or null if it is not known. */
    Request request() {
        return current.get();
    }

    /**
     * Reports whether a lookup on this thread counts as an access only once the session's {@code access()} follows. The connector looks
     * sessions up before any valve, to choose among several cookies or versions of a context.
     */
    boolean defersAccess() {
        return pipeline != null && request() == null && CurrentRequest.scope() == null;
    }

    /** Decides whether a lookup outside a scope counts as an access. If the host may rewrite the path, that is left to the scope. */
    boolean isAccess() {
        Request request = request();
        if (request == null) {
            return !defersAccess();
        }
        if (Stream.of(context.getParent().getPipeline().getValves()).anyMatch(RewriteValve.class::isInstance)) {
            request.setNote(ACCESS_OPEN, this);
            return false;
        }
        return !peeks(request);
    }

    /** Tells that a request is complete. Access logs run after all valves, and would load a skipped session to print its id. */
    void complete(Request request) {
        if (skips(request)) {
            request.setRequestedSessionId(null);
        }
    }

    @Override
    public void invoke(Request request, Response response) throws IOException, ServletException {
        Request outer = current.get();
        current.set(request);
        try {
            if (peeks(request)) {
                request.setNote(ARRIVED_AS_PEEK, this);
            }
            next.invoke(request, response);
        } finally {
            current.set(outer);
            if (outer == null && !request.isAsync()) {
                complete(request);
            }
        }
    }

    @Override
    public Valve getNext() {
        return next;
    }

    @Override
    public void setNext(Valve valve) {
        next = valve;
    }

    @Override
    public void backgroundProcess() {
        // This valve has no periodic work.
    }

    @Override
    public boolean isAsyncSupported() {
        return true;
    }

    private boolean matches(Pattern paths, Request request) {
        String path = paths == null || request == null || request.getContext() != context ? null : request.getRequestPathMB().toString();
        return path != null && paths.matcher(path).matches();
    }
}
