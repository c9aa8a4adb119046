package io.github.sessnode.tomcat;

import jakarta.servlet.ServletException;
import java.io.IOException;
import org.apache.catalina.Container;
import org.apache.catalina.Context;
import org.apache.catalina.Pipeline;
import org.apache.catalina.Valve;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;

/**
 * Opens a scope for each request to a context with our manager. The contexts of a host share one valve in the host's pipeline: request
 * listeners and error pages use sessions too, and run outside the pipeline of their context.
 */
final class SessnodeValve extends ValveBase {
    private int managers; // guarded by the host's pipeline

    private SessnodeValve() {
        super(true);
    }

    /** Adds the valve to a host, unless it has one. Each call needs a call of {@link #detach}. */
    static SessnodeValve attach(Container host) {
        Pipeline pipeline = host.getPipeline();
        synchronized (pipeline) {
            for (Valve valve : pipeline.getValves()) {
                if (valve instanceof SessnodeValve shared) {
                    shared.managers++;
                    return shared;
                }
            }
            SessnodeValve valve = new SessnodeValve();
            valve.managers = 1;
            valve.setNext(pipeline.getBasic()); // requests are running, and addValve links a valve before it sets its successor
            pipeline.addValve(valve);
            return valve;
        }
    }

    /** Removes the valve when its last manager stops. */
    void detach(Container host) {
        Pipeline pipeline = host.getPipeline();
        synchronized (pipeline) {
            if (--managers == 0) {
                pipeline.removeValve(this);
            }
        }
    }

    @Override
    public void invoke(Request request, Response response) throws IOException, ServletException {
        RequestScope running = (RequestScope) request.getNote(RequestScope.class.getName());
        if (running != null) {
            running.invoke(getNext(), false);
            return;
        }
        RequestScope leftOver = ResponseGate.scopeOf(response.getCoyoteResponse());
        if (leftOver != null) {
            leftOver.abandon(); // of an asynchronous request that Tomcat ended without onComplete
        }
        Context context = request.getContext();
        RequestScope scope = context != null && context.getManager() instanceof SessnodeManager manager ? manager.open(request) : null;
        if (scope == null) {
            getNext().invoke(request, response);
            return;
        }
        request.setNote(RequestScope.class.getName(), scope);
        scope.invoke(getNext(), true);
    }
}
