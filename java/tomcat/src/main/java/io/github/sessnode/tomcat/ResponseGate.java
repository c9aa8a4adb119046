package io.github.sessnode.tomcat;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.coyote.ActionCode;
import org.apache.coyote.ActionHook;
import org.apache.coyote.Constants;
import org.apache.coyote.OutputBuffer;
import org.apache.coyote.Response;

/**
 * Sits between a response and its connection, and commits the session before the first byte passes. If that fails, it sends an error in
 * place of the response.
 *
 * <p>It replaces two package-private fields of Coyote's response. A servlet response wrapper would need no reflection, but Tomcat writes
 * past wrappers when it sends a login form or ends an error page.
 */
final class ResponseGate implements ActionHook, OutputBuffer {
    private static final VarHandle HOOK = field("hook", ActionHook.class);
    private static final VarHandle OUTPUT = field("outputBuffer", OutputBuffer.class);

    private final RequestScope scope;
    private final Response response;
    private final ActionHook hook;
    private final OutputBuffer output;
    private volatile boolean opened;
    private volatile boolean replaced;
    private volatile boolean showsRefusal;

    private ResponseGate(RequestScope scope, Response response) {
        this.scope = scope;
        this.response = response;
        hook = (ActionHook) HOOK.get(response);
        output = (OutputBuffer) OUTPUT.get(response);
    }

    /** Reports whether this Tomcat has the fields that the gate replaces. */
    static boolean isSupported() {
        return HOOK != null && OUTPUT != null;
    }

    /** Returns the scope whose gate a response has, or null. */
    static RequestScope scopeOf(Response response) {
        return (ActionHook) HOOK.get(response) instanceof ResponseGate gate ? gate.scope : null;
    }

    static ResponseGate install(RequestScope scope, Response response) {
        ResponseGate gate = new ResponseGate(scope, response);
        response.setOutputBuffer(gate); // AJP sends the headers from there, without the hook
        HOOK.setVolatile(response, (ActionHook) gate);
        return gate;
    }

    /** Takes the gate out. Tomcat uses the response again for later requests. */
    void remove() {
        HOOK.compareAndSet(response, (ActionHook) this, hook);
        OUTPUT.compareAndSet(response, (OutputBuffer) this, output);
    }

    /** Reports whether an error was sent in place of the response. */
    boolean hasReplaced() {
        return replaced;
    }

    @Override
    public void action(ActionCode code, Object parameter) {
        if (code == ActionCode.COMMIT || code == ActionCode.CLIENT_FLUSH || code == ActionCode.CLOSE) {
            boolean endsStream = opened && !replaced && code == ActionCode.CLOSE && response.getContentLengthLong() < 0;
            open();
            if (endsStream && !scope.commit() && !showsRefusal) {
                hook.action(ActionCode.CLOSE_NOW, null); // without its last chunk, the client knows that the response failed
                return;
            }
        }
        hook.action(code, parameter);
    }

    @Override
    public int doWrite(ByteBuffer chunk) throws IOException {
        open();
        if (replaced) {
            int length = chunk.remaining();
            chunk.position(chunk.limit());
            return length;
        }
        return output.doWrite(chunk);
    }

    @Override
    public long getBytesWritten() {
        return output.getBytesWritten();
    }

    private void open() {
        if (opened) {
            return;
        }
        opened = true;
        if (scope.commit() || scope.isRefused()) {
            return;
        }
        showsRefusal = scope.acceptOwnRefusal();
        if (showsRefusal) {
            response.getMimeHeaders().removeHeader("Set-Cookie"); // The cookies belong to a login that did not happen.
        } else {
            replace();
        }
    }

    private void replace() {
        replaced = true;
        Refusal refusal = scope.refusal();
        byte[] body = (refusal.message() + "\n").getBytes(StandardCharsets.US_ASCII);
        response.getRequest().setAttribute(Constants.SENDFILE_FILENAME_ATTR, null);
        response.getMimeHeaders().recycle();
        response.setStatus(refusal.status());
        response.setContentType("text/plain");
        response.setContentLength(body.length);
        hook.action(ActionCode.DISABLE_SWALLOW_INPUT, null); // closes the connection afterwards, also in place of an upgrade
        hook.action(ActionCode.COMMIT, response);
        response.setCommitted(true);
        try {
            output.doWrite(ByteBuffer.wrap(body));
        } catch (IOException e) {
            hook.action(ActionCode.CLOSE_NOW, e);
        }
    }

    private static VarHandle field(String name, Class<?> type) {
        try {
            return MethodHandles.privateLookupIn(Response.class, MethodHandles.lookup()).findVarHandle(Response.class, name, type);
        } catch (ReflectiveOperationException | SecurityException e) {
            return null; // the manager refuses to start
        }
    }
}
