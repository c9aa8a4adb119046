package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;

import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** The ways in which a response leaves. */
enum Way {
    RETURN(200, (request, response) -> "done"),
    FLUSH(200, (request, response) -> {
        response.flushBuffer();
        return "done";
    }),
    CLOSE(200, (request, response) -> {
        response.getOutputStream().close();
        return null;
    }),
    FULL_BUFFER(200, (request, response) -> "x".repeat(50_000)),
    SEND_FILE(200, (request, response) -> {
        Path file = Files.writeString(A.base.resolve("file"), "done");
        request.setAttribute("org.apache.tomcat.sendfile.filename", file.toString());
        request.setAttribute("org.apache.tomcat.sendfile.start", 0L);
        request.setAttribute("org.apache.tomcat.sendfile.end", 4L);
        response.setContentLength(4);
        return null;
    }),
    REDIRECT(302, (request, response) -> {
        response.sendRedirect("elsewhere");
        return null;
    }),
    FORWARD(200, (request, response) -> {
        request.getRequestDispatcher("/other" + Site.query((forwarded, same) -> "done")).forward(request, response);
        return null;
    }),
    ERROR_PAGE(418, (request, response) -> {
        response.sendError(418);
        return null;
    }),
    EXCEPTION(500, (request, response) -> {
        throw new IllegalStateException("on purpose");
    }),
    ASYNC_COMPLETE(200, (request, response) -> {
        AsyncContext async = request.startAsync();
        async.start(async::complete);
        return null;
    }),
    ASYNC_DISPATCH(200, (request, response) -> {
        request.startAsync().dispatch("/other" + Site.query((dispatched, same) -> "done"));
        return null;
    }),
    ASYNC_TIMEOUT(500, (request, response) -> {
        request.startAsync().setTimeout(1);
        return null;
    });

    /** More than nodes accept, so the commit fails at once. */
    static final byte[] TOO_LARGE = new byte[1_100_000];

    final int status;
    final Site.Action action;

    Way(int status, Site.Action action) {
        this.status = status;
        this.action = action;
    }

    Site.Action after(Object value) {
        return (request, response) -> {
            request.getSession().setAttribute("value", value);
            return action.run(request, response);
        };
    }

    static Site.Action inAnotherThread(Consumer<HttpServletRequest> work) {
        return (request, response) -> {
            AsyncContext async = request.startAsync();
            async.setTimeout(0);
            async.start(() -> {
                work.accept(request);
                async.complete();
            });
            return null;
        };
    }
}
