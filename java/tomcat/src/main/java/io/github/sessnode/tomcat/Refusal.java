package io.github.sessnode.tomcat;

import io.github.sessnode.LoginRefusedException;
import io.github.sessnode.SessionEndedException;
import jakarta.servlet.http.HttpServletResponse;

/** The response to a request whose session was not loaded or saved. The cause of an outage goes to the log only. */
record Refusal(int status, String message) {
    static final Refusal UNAVAILABLE =
            new Refusal(HttpServletResponse.SC_SERVICE_UNAVAILABLE, "The session could not be loaded or saved. Please try again.");
    static final Refusal ENDED = new Refusal(HttpServletResponse.SC_CONFLICT, "The session ended or got a new id during this request.");

    static Refusal of(RuntimeException cause) {
        if (cause instanceof LoginRefusedException) {
            return new Refusal(HttpServletResponse.SC_FORBIDDEN, cause.getMessage());
        }
        return cause instanceof SessionEndedException ? ENDED : UNAVAILABLE;
    }
}
