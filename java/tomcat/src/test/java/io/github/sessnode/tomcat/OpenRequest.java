package io.github.sessnode.tomcat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.net.http.HttpResponse;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A request that runs the steps that a test gives it, so that the test decides how parallel requests interleave. */
final class OpenRequest {
    private final BlockingQueue<Step> steps = new LinkedBlockingQueue<>();
    private final CompletableFuture<HttpResponse<String>> answer;

    /** A step without an action ends the request. */
    private record Step(Site.Action action, CompletableFuture<Object> result) {
    }

    /** Returns when the request has reached the servlet. */
    OpenRequest(Visitor visitor, Server server) {
        answer = visitor.start(server, this::serve);
        run((request, response) -> request.getSession());
    }

    CompletableFuture<Object> start(Site.Action action) {
        Step step = new Step(action, new CompletableFuture<>().orTimeout(2, TimeUnit.MINUTES));
        steps.add(step);
        return step.result();
    }

    Object run(Site.Action action) {
        return start(action).join();
    }

    /** Ends the request, which must succeed. */
    void finish() {
        steps.add(new Step(null, null));
        assertEquals(200, answer.join().statusCode(), answer.join().body());
    }

    private Object serve(HttpServletRequest request, HttpServletResponse response) throws InterruptedException {
        while (true) {
            Step step = steps.poll(2, TimeUnit.MINUTES);
            if (step == null || step.action() == null) {
                return null;
            }
            try {
                step.result().complete(step.action().run(request, response));
            } catch (Exception e) {
                step.result().completeExceptionally(e);
            }
        }
    }
}
