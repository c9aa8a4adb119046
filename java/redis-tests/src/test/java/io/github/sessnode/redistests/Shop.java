package io.github.sessnode.redistests;

import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.io.Serializable;
import java.util.Collections;
import java.util.concurrent.atomic.AtomicReference;

/** The application. It uses only the Servlet API. A request is /ACTION?ARGUMENT. */
final class Shop extends HttpServlet {
    static final String USER = PRINCIPAL_NAME_INDEX_NAME;
    static final String NOBODY = "nobody";
    private static final String ITEM = "item:";
    private static final long serialVersionUID = 1;

    /** What the next request to /interrupted runs before its change reaches the store. */
    final transient AtomicReference<Runnable> interruption = new AtomicReference<>();
    private final Library library;

    Shop(Library library) {
        this.library = library;
    }

    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
        String action = request.getPathInfo();
        String argument = request.getQueryString();
        HttpSession session = request.getSession(action.equals("/add") || action.equals("/login"));
        if (session == null) {
            response.getWriter().print(NOBODY);
            return;
        }
        String reply = session.getId();
        switch (action) {
            case "/add" -> session.setAttribute(ITEM + argument, "1");
            case "/remove" -> session.removeAttribute(ITEM + argument);
            case "/login" -> {
                reply = request.changeSessionId();
                session.setAttribute(USER, argument);
            }
            case "/logout" -> session.invalidate();
            case "/timeout" -> session.setMaxInactiveInterval(Integer.parseInt(argument));
            case "/interrupted" -> {
                Interrupting value = new Interrupting(interruption);
                session.setAttribute(ITEM + "late", library.isRedisson() ? value.writeReplace() : value);
            }
            case "/show" -> reply = describe(session);
            default -> throw new IllegalArgumentException(action);
        }
        response.getWriter().print(reply);
    }

    private static String describe(HttpSession session) {
        Object user = session.getAttribute(USER);
        if (user == null) {
            return NOBODY;
        }
        return user + " " + Collections.list(session.getAttributeNames()).stream()
                .filter(name -> name.startsWith(ITEM)).map(name -> name.substring(ITEM.length())).sorted().toList();
    }

    /** Spring serializes a value after its last check that the session exists, and right before the write. */
    private record Interrupting(AtomicReference<Runnable> interruption) implements Serializable {
        Object writeReplace() {
            interruption.getAndSet(() -> { }).run();
            return "1";
        }
    }
}
