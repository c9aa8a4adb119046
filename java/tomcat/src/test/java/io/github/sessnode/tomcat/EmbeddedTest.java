package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.catalina.Context;
import org.apache.catalina.startup.Tomcat;
import org.junit.jupiter.api.Test;

/** Follows the guide: embeds Tomcat, learns the filter from the log, restarts with that filter, and reads the counters over JMX. */
final class EmbeddedTest {
    private final HttpClient browser = HttpClient.newBuilder().cookieHandler(new CookieManager()).build();

    @Test
    void aSessionSurvivesARestartWithTheLearnedFilter() throws Exception {
        String log = visit(1, "logClasses=true");
        assertTrue(log.contains("allows all classes"), log);
        log = visit(2, "serialFilter=" + log.replaceFirst("(?s).*deserialization filter: (\\S+).*", "$1"));
        assertFalse(log.contains("deserialization"), log);
    }

    /** Serves one visit from a new Tomcat, and returns the context's log. */
    private String visit(int number, String setting) throws Exception {
        Tomcat tomcat = new Tomcat();
        tomcat.setBaseDir(A.base.resolve("embedded").toString());
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        Context context = tomcat.addContext("/embedded", null);
        context.setManager(Site.manager(setting));
        Tomcat.addServlet(context, "visits", new Visits()).addMapping("/");

        var log = new ByteArrayOutputStream();
        var handler = new StreamHandler(log, new SimpleFormatter());
        Logger logger = Logger.getLogger(context.getLogName());
        logger.setLevel(Level.INFO);
        logger.setUseParentHandlers(false);
        logger.addHandler(handler);
        try {
            tomcat.start();
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + tomcat.getConnector().getLocalPort() + "/embedded/"));
            assertEquals(String.valueOf(number), browser.send(request.build(), HttpResponse.BodyHandlers.ofString()).body());
            assertEquals(number - 1, jmx("loadCount"));
            assertEquals(number > 1, jmx("loadTimeMillis") > 0);
            assertEquals(1, jmx("commitCount"));
            assertEquals(0, jmx("loadFailureCount") + jmx("commitFailureCount"));
            assertTrue(jmx("commitMaxTimeMillis") > 0 && jmx("commitMaxTimeMillis") <= jmx("commitTimeMillis"));
        } finally {
            tomcat.stop();
            tomcat.destroy();
            logger.removeHandler(handler);
            handler.close();
        }
        return log.toString();
    }

    private static double jmx(String attribute) throws JMException {
        var name = new ObjectName("Tomcat:type=Manager,host=localhost,context=/embedded");
        return ((Number) ManagementFactory.getPlatformMBeanServer().getAttribute(name, attribute)).doubleValue();
    }

    private static final class Visits extends HttpServlet {
        private static final long serialVersionUID = 1;

        @Override
        protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
            int visits = request.getSession().getAttribute("visits") instanceof Integer before ? before + 1 : 1;
            request.getSession().setAttribute("visits", visits);
            response.getWriter().print(visits);
        }
    }
}
