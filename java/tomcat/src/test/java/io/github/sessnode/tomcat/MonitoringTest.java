package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpSession;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.catalina.Session;
import org.apache.catalina.manager.ManagerServlet;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.startup.Tomcat;
import org.junit.jupiter.api.Test;

/** After a logout on another server, monitoring tools see what they see with Tomcat's own manager. */
final class MonitoringTest {
    /** Looks at server A, where one visitor is still logged in and the other has logged out. */
    private interface Tool {
        Object look(Site site, Visitor live, Visitor gone) throws Exception;
    }

    @Test
    void toolWalksTheSessions() throws Exception {
        assertBothSee(List.of("dark"), (site, live, gone) ->
                Arrays.stream(sessions(site)).map(session -> session.getSession().getAttribute("theme")).toList());
    }

    /** PSI Probe reads the times of each valid session, and catches no exception there. */
    @Test
    void logoutDuringAWalkDoesNotFailIt() throws Exception {
        assertBothSee(1, (site, live, gone) -> {
            Session[] listed = sessions(site);
            live.change(B, HttpSession::invalidate);
            for (Session session : listed) {
                assertTrue(!session.isValid() || session.getCreationTime() <= session.getLastAccessedTime());
            }
            return listed.length;
        });
    }

    @Test
    void jmxListsTheLiveSession() throws Exception {
        assertBothSee("live ", (site, live, gone) -> jmx("listSessionIds").toString().replace(live.cookie, "live"));
    }

    @Test
    void jmxDescribesTheLiveSession() throws Exception {
        assertBothSee(Arrays.asList("dark", false, null, true), (site, live, gone) -> {
            List<Object> answers = new ArrayList<>();
            for (Visitor visitor : List.of(live, gone)) {
                answers.add(jmx("getSessionAttribute", visitor.cookie, "theme"));
                answers.add(jmx("getCreationTime", visitor.cookie).equals(""));
            }
            return answers;
        });
    }

    @Test
    void managerApplicationExpiresTheLiveSession() throws Exception {
        try (Site admin = Site.oracle("manager", context -> {
            context.setPrivileged(true);
            Tomcat.addServlet(context, "text", ManagerServlet.class.getName()).addMapping("/text/*");
        })) {
            assertBothSee(true, (site, live, gone) -> admin.visitor().send(admin.visitor().request(A, "/text/expire?path=/watched&idle=0")
                    .header("Accept-Language", "en")).join().body().contains("[1] sessions were expired"));
        }
    }

    @Test
    void walkExtendsNoSession() {
        try (Site site = Site.of("walked")) {
            site.visitor().change(A, session -> session.setMaxInactiveInterval(1));
            Await.until("the session expires", () -> sessions(site).length == 0);
        }
    }

    private static void assertBothSee(Object want, Tool tool) throws Exception {
        Site oracle = Site.oracle("watched", context -> { });
        ((StandardManager) oracle.context(A).getManager()).setPathname(null); // Tomcat 9 would save the sessions for the next test.
        assertEquals(want, afterLogout(oracle, tool), "StandardManager");
        assertEquals(want, afterLogout(Site.of("watched"), tool));
    }

    private static Object afterLogout(Site site, Tool tool) throws Exception {
        try (site) {
            Visitor live = site.visitor().set(A, "theme", "light");
            Visitor gone = site.visitor().set(A, "theme", "light");
            // Twins visit server B, so that the cookies keep the route of server A.
            live.at(site).set(B, "theme", "dark");
            gone.at(site).change(B, HttpSession::invalidate);
            return tool.look(site, live, gone);
        }
    }

    private static Session[] sessions(Site site) {
        return site.context(A).getManager().findSessions();
    }

    private static Object jmx(String operation, String... arguments) throws JMException {
        ObjectName manager = new ObjectName("a:type=Manager,host=localhost,context=/watched");
        String[] types = Collections.nCopies(arguments.length, String.class.getName()).toArray(String[]::new);
        return ManagementFactory.getPlatformMBeanServer().invoke(manager, operation, arguments, types);
    }
}
