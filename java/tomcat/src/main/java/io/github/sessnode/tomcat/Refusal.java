package io.github.sessnode.tomcat;

import io.github.sessnode.SessionEndedException;
import jakarta.servlet.http.HttpServletResponse;

/** The response to a request whose session was not loaded or saved. The cause goes to the log only. */
enum Refusal {
    UNAVAILABLE(HttpServletResponse.SC_SERVICE_UNAVAILABLE, "The session could not be loaded or saved. Please try again."),
    ENDED(HttpServletResponse.SC_CONFLICT, "The session ended or got a new id during this request.");

    final int status;
    final String message;

    Refusal(int status, String message) {
        this.status = status;
        this.message = message;
    }

    static Refusal of(RuntimeException cause) {
        return cause instanceof SessionEndedException ? ENDED : UNAVAILABLE;
    }
}
