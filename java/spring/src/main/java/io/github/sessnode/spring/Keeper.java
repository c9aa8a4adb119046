package io.github.sessnode.spring;

import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessnodeClient;
import java.util.function.Supplier;

/**
 * Serves a request's session to code outside that request, such as a job or a WebSocket endpoint that has kept the HttpSession. Spring
 * Session neither loads nor saves for such code, so each call reads the newest version, and each change is saved at once.
 */
final class Keeper {
    private final SessnodeClient client;
    private final Saver saver;
    private final RequestScope scope;
    private final Supplier<RequestScope> currentScope;

    Keeper(SessnodeClient client, Saver saver, RequestScope scope, Supplier<RequestScope> currentScope) {
        this.client = client;
        this.saver = saver;
        this.scope = scope;
        this.currentScope = currentScope;
    }

    boolean isCallerOutside() {
        return currentScope.get() != scope;
    }

    /** Brings the copy up to date. This is no access. */
    void refresh(SessnodeSession session) {
        SessnodeSession.State state = session.state();
        try {
            if (state.isInCluster()) {
                session.refreshed(client.peek(state.stored()));
            }
        } catch (SessionEndedException e) {
            if (scope.isOver()) { // Otherwise the request may be giving the session a new id.
                session.end();
            }
        }
        checkLive(session);
    }

    /** Saves a change. While the request runs, it alone saves a session that is new or has a new id. */
    void save(SessnodeSession session) {
        if (!scope.isOver() && !session.state().isInCluster()) {
            return;
        }
        saver.saveKept(session);
        if (!session.state().expired()) {
            checkLive(session);
        }
    }

    private void checkLive(SessnodeSession session) {
        if (scope.isOver() && session.state().ended()) {
            throw new IllegalStateException("the session has ended, or has another id");
        }
    }
}
