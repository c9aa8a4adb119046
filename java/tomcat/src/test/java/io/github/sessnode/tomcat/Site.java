package io.github.sessnode.tomcat;

import io.github.sessnode.SessnodeClient;
import io.github.sessnode.testing.TestCluster;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.authenticator.FormAuthenticator;
import org.apache.catalina.core.StandardContext;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.startup.Tomcat;
import org.apache.tomcat.util.descriptor.web.LoginConfig;
import org.apache.tomcat.util.descriptor.web.SecurityCollection;
import org.apache.tomcat.util.descriptor.web.SecurityConstraint;

/** An application on several servers. Its one servlet runs the action that a request names. */
final class Site implements AutoCloseable {
    private static final Map<String, Action> ACTIONS = new ConcurrentHashMap<>();
    private static final AtomicInteger SERIAL = new AtomicInteger();

    final String name;
    private final Map<Server, StandardContext> contexts = new LinkedHashMap<>();
    private SessnodeClient client;

    /** What a request does. A result that is not null is the response's body. */
    interface Action {
        Object run(HttpServletRequest request, HttpServletResponse response) throws Exception;
    }

    Site(String name) {
        this.name = name;
    }

    /** Deploys on the two shared servers. Settings are written as name=value. */
    static Site of(String name, Consumer<StandardContext> setup, String... settings) {
        Site site = new Site(name);
        site.deploy(Server.A, setup, settings);
        site.deploy(Server.B, setup, settings);
        return site;
    }

    static Site of(String name, String... settings) {
        return of(name, context -> { }, settings);
    }

    /** Deploys with Tomcat's own manager. That has only one server, which gets the requests for both. */
    static Site oracle(String name, Consumer<StandardContext> setup) {
        Site site = new Site(name);
        site.deploy(Server.A, setup.andThen(context -> context.setManager(new StandardManager())));
        return site;
    }

    /** Returns the query that runs an action. */
    static String query(Action action) {
        String key = String.valueOf(SERIAL.incrementAndGet());
        ACTIONS.put(key, action);
        return "?action=" + key;
    }

    /** Protects /private/ with a login form. */
    static void formLogin(StandardContext context) {
        String form = "/form" + query((request, response) -> "form");
        context.setLoginConfig(new LoginConfig("FORM", null, form, form));
        context.getPipeline().addValve(new FormAuthenticator());
        SecurityCollection paths = new SecurityCollection();
        paths.addPattern("/private/*");
        SecurityConstraint constraint = new SecurityConstraint();
        constraint.addCollection(paths);
        constraint.addAuthRole("buyer");
        context.addConstraint(constraint);
        context.addSecurityRole("buyer");
    }

    @SuppressWarnings("unchecked")
    static List<Object> cart(HttpSession session) {
        return (List<Object>) session.getAttribute("cart");
    }

    static SessnodeManager manager(String... settings) {
        SessnodeManager manager = new SessnodeManager();
        manager.setProperty("nodes", TestCluster.shared().nodes());
        manager.setProperty("keyFile", TestCluster.shared().keyFile().toString());
        manager.setProperty("timeout", "30000");
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            manager.setProperty(parts[0], parts[1]);
        }
        return manager;
    }

    StandardContext deploy(Server server, Consumer<StandardContext> setup, String... settings) {
        StandardContext context = new StandardContext();
        context.setName("/" + name);
        context.setPath("/" + name);
        context.setParentClassLoader(Site.class.getClassLoader());
        context.setClearReferencesThreadLocals(false);
        context.setClearReferencesRmiTargets(false);
        context.addLifecycleListener(new Tomcat.FixContextListener());
        // Tomcat forgets servlets and listeners when a context stops.
        context.addLifecycleListener(event -> {
            if (event.getType().equals(Lifecycle.CONFIGURE_START_EVENT)) {
                context.removeServletMapping("/*");
                context.addServletContainerInitializer((classes, servletContext) -> {
                    var servlet = servletContext.addServlet("actions", new Actions());
                    servlet.addMapping("/*");
                    servlet.setAsyncSupported(true);
                    servletContext.addListener(new Journal());
                }, null);
            }
        });
        context.setManager(manager(settings));
        setup.accept(context);
        contexts.put(server, context);
        server.tomcat.getHost().addChild(context);
        return context;
    }

    /** Returns the server that gets the requests for a server. */
    Server serverFor(Server server) {
        return contexts.containsKey(server) ? server : contexts.keySet().iterator().next();
    }

    StandardContext context(Server server) {
        return contexts.get(serverFor(server));
    }

    SessnodeManager manager(Server server) {
        return (SessnodeManager) context(server).getManager();
    }

    /** Returns a client of the application that has the site's name. */
    synchronized SessnodeClient client() {
        if (client == null) {
            client = SessnodeClient.builder().nodes(TestCluster.shared().nodes()).keyFile(TestCluster.shared().keyFile()).application(name)
                    .timeout(Duration.ofSeconds(30)).build();
        }
        return client;
    }

    Visitor visitor() {
        return new Visitor(this);
    }

    void undeploy() {
        contexts.forEach((server, context) -> server.tomcat.getHost().removeChild(context));
        contexts.clear();
    }

    @Override
    public void close() {
        undeploy();
        if (client != null) {
            client.close();
        }
    }

    @Override
    public String toString() {
        return name;
    }

    private static final class Actions extends HttpServlet {
        private static final long serialVersionUID = 1;

        @Override
        protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException, ServletException {
            try {
                Object body = ACTIONS.get(request.getParameter("action")).run(request, response);
                if (body != null) {
                    response.setCharacterEncoding("UTF-8");
                    response.getWriter().print(body);
                }
            } catch (IOException | RuntimeException e) {
                throw e;
            } catch (Exception e) {
                throw new ServletException(e);
            }
        }
    }
}
