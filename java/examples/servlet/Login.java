package servlet;

import jakarta.servlet.annotation.WebServlet;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;

/** Logs in, logs out, and shows who is logged in. It accepts any name, whereas a real site checks a password and a CSRF token. */
@WebServlet({"", "/login", "/logout"})
public final class Login extends HttpServlet {
    private static final long serialVersionUID = 1;

    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
        HttpSession session = request.getSession(false);
        Object user = session == null ? null : session.getAttribute("user");
        response.setContentType("text/plain;charset=UTF-8");
        response.getWriter().println(user == null ? "nobody" : user);
    }

    @Override
    protected void doPost(HttpServletRequest request, HttpServletResponse response) {
        request.getSession().invalidate(); // A login gets a new session too.
        if (request.getServletPath().equals("/login")) {
            request.getSession().setAttribute("user", request.getParameter("user"));
        }
    }
}
