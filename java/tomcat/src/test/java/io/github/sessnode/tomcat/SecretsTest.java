package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.sessnode.Commit;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.UnavailableException;
import io.github.sessnode.internal.attributes.Serializer;
import io.github.sessnode.testing.TestCluster;
import jakarta.servlet.http.HttpSession;
import java.io.ByteArrayOutputStream;
import java.io.PrintWriter;
import java.io.Serializable;
import java.io.StringWriter;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Constructor;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.Principal;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.apache.catalina.TomcatPrincipal;
import org.apache.catalina.User;
import org.apache.catalina.authenticator.Constants;
import org.apache.catalina.core.StandardContext;
import org.apache.catalina.realm.GenericPrincipal;
import org.apache.catalina.realm.NullRealm;
import org.apache.catalina.realm.UserDatabaseRealm;
import org.apache.catalina.users.MemoryUserDatabase;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plants passwords, keys and session ids, and searches for them in the cluster and in what the manager shows. */
final class SecretsTest {
    private static final String PASSWORD = "planted-password";
    private static final String PRINCIPAL = "sessnode:tomcat:principal";
    private static final Site SITE = Site.of("secrets", SecretsTest::setUp, "principalClasses=" + Badge.class.getName(),
            "principalAttributes=mail");
    private static final Warnings WARNINGS = new Warnings("secrets");

    private record Account(String getName, String password) implements Principal, Serializable {
    }

    private record Badge(String getName, int number) implements Principal, Serializable {
    }

    @AfterAll
    static void stop() {
        SITE.close();
        WARNINGS.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "nested", "own", "subclass", "attributes"})
    void loginKeepsItsNameAndRolesAndStoresNoPassword(String kind) {
        assumeTrue(!kind.equals("subclass") || UserDatabaseRealm.class.getResource("UserDatabaseRealm$UserDatabasePrincipal.class") != null,
                "this Tomcat has no subclass of GenericPrincipal");
        Visitor visitor = logIn(kind);
        assertStoresNoPassword(visitor);
        String page = "/private/page" + Site.query((request, response) ->
                request.getRemoteUser() + " " + request.getUserPrincipal().getName() + " " + request.isUserInRole("buyer") + " "
                        + request.isUserInRole("admin"));
        String want = kind + " " + (kind.equals("nested") ? "inner" : kind) + " true false";
        assertEquals(want, visitor.send(visitor.request(A, page)).join().body());
        assertEquals(want, visitor.send(visitor.request(B, page)).join().body());
    }

    @Test
    void namedClassesAndAttributesReachOtherServers() {
        assertEquals("7", logIn("badge").run(B, (request, response) -> ((Badge) request.getUserPrincipal()).number()));
        assumeTrue(Arrays.asList(longestConstructor().getParameterTypes()).contains(Map.class), "this Tomcat has no attributes");
        assertEquals("ann@example.com", logIn("attributes").run(B, (request, response) ->
                ((TomcatPrincipal) request.getUserPrincipal()).getAttribute("mail")));
    }

    @Test
    void warningNamesTheSettingForWhatIsLeftOut() {
        List.of("own", "own", "badge", "attributes", "attributes").forEach(SecretsTest::logIn);
        assertEquals(1, WARNINGS.count("add it to principalClasses"), WARNINGS::toString);
        boolean hasAttributes = Arrays.asList(longestConstructor().getParameterTypes()).contains(Map.class);
        assertEquals(hasAttributes ? 1 : 0, WARNINGS.count("add it to principalAttributes"), WARNINGS::toString);
    }

    @Test
    void principalOfAnEarlierReleaseOpensAndLosesItsPassword() throws Exception {
        Visitor visitor = logIn("plain");
        byte[] whole = new Serializer(getClass().getClassLoader(), null, null).serialize(generic("earlier", null, null));
        SITE.client().commit(Commit.update(visitor.storedId()).set(PRINCIPAL, whole));
        assertEquals("earlier true", visitor.run(B, (request, response) -> {
            request.changeSessionId();
            return request.getRemoteUser() + " " + request.isUserInRole("buyer");
        }));
        assertStoresNoPassword(visitor);
        assertEquals(new String(whole, ISO_8859_1).contains(PASSWORD) ? 1 : 0, WARNINGS.count("change their passwords"));
        assertEquals("earlier", visitor.run(A, (request, response) -> request.getRemoteUser()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void savedRequestIsRestoredWithTheBrowsersKeyOnly(boolean returnsKey) {
        Visitor visitor = SITE.visitor();
        String page = "/private/page" + Site.query((request, response) ->
                request.getMethod() + " " + request.getParameter("new") + " " + request.getHeader("Authorization"));
        HttpResponse<String> form = post(visitor, visitor.request(A, page).header("Authorization", PASSWORD)
                .header("Cookie", "remember=" + PASSWORD), "new=" + PASSWORD);
        String key = form.headers().allValues("Set-Cookie").stream().filter(header -> header.startsWith(LoginSeal.COOKIE))
                .findFirst().orElseThrow().split(";")[0];
        assertStoresNoPassword(visitor);
        assertFalse(stored(visitor).contains(key.split("=")[1]));

        assertEquals(303, post(visitor, visitor.request(B, "/private/j_security_check"), "j_username=plain&j_password=x").statusCode());
        HttpRequest.Builder again = visitor.request(B, page).header("Authorization", "current");
        HttpResponse<String> restored = visitor.send(returnsKey ? again.header("Cookie", key) : again).join();
        assertEquals(returnsKey ? "POST " + PASSWORD + " " + PASSWORD : "GET null current", restored.body());
        assertEquals(returnsKey, restored.headers().allValues("Set-Cookie").toString().contains(LoginSeal.COOKIE + "=;"));
    }

    @Test
    void noLogExceptionTextOrJmxAttributeShowsACredential() throws Exception {
        String key = TestCluster.shared().key();
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        Handler handler = new StreamHandler(log, new SimpleFormatter());
        Logger tomcat = Logger.getLogger("org.apache");
        Level level = tomcat.getLevel();
        tomcat.setLevel(Level.INFO);
        tomcat.setUseParentHandlers(false);
        tomcat.addHandler(handler);
        StringWriter shown = new StringWriter();
        PrintWriter out = new PrintWriter(shown);
        Visitor visitor = logIn("own");
        try {
            MBeanServer jmx = ManagementFactory.getPlatformMBeanServer();
            for (Server server : List.of(A, B)) { // B has no copy of the session
                ObjectName name = new ObjectName(server.name + ":type=Manager,host=localhost,context=/secrets");
                for (MBeanAttributeInfo attribute : jmx.getMBeanInfo(name).getAttributes()) {
                    out.println(jmx.getAttributes(name, new String[] {attribute.getName()}));
                }
                for (String operation : List.of("getSession", "getCreationTime", "getCreationTimestamp", "getLastAccessedTime",
                        "getLastAccessedTimestamp", "getThisAccessedTime", "getThisAccessedTimestamp")) {
                    out.println(jmx.invoke(name, operation, new Object[] {visitor.cookie}, new String[] {String.class.getName()}));
                }
                out.println(SITE.manager(server).getSessionAttribute(visitor.cookie, "x"));
            }
            SessnodeSession copy = (SessnodeSession) SITE.manager(A).findSession(visitor.cookie);
            out.println(List.of(copy, copy.getSession(), SITE.manager(A), SITE.client(), SITE.client().peek(visitor.storedId()),
                    new UnavailableSession(SITE.manager(A), visitor.cookie, new UnavailableException("down", false, null))));
            HttpSession session = copy.getSession();
            session.invalidate();
            assertThrows(IllegalStateException.class, () -> session.setAttribute("x", 1)).printStackTrace(out);
            assertThrows(RuntimeException.class, () -> SITE.manager(B).expireSession(visitor.cookie)).printStackTrace(out);
            assertThrows(RuntimeException.class, () -> SITE.client().load(visitor.storedId())).printStackTrace(out);
            assertThrows(RuntimeException.class, () -> SITE.client().load("short-id")).printStackTrace(out);
            assertThrows(RuntimeException.class, () -> SessnodeClient.newIdFor(visitor.cookie)).printStackTrace(out);
            for (String attribute : List.of("nodes", "keyFile", "acceptKeyFile", "application", "timeout", "durability", "unreadable")) {
                try (Site wrong = new Site("wrong")) {
                    assertFalse(wrong.deploy(A, context -> { }, attribute + "=" + key).getState().isAvailable(), attribute);
                }
            }
        } finally {
            handler.flush();
            tomcat.removeHandler(handler);
            tomcat.setUseParentHandlers(true);
            tomcat.setLevel(level);
        }
        String all = shown + log.toString(ISO_8859_1);
        assertTrue(all.contains("a key, in the wrong setting") && all.contains("commitCount"), all);
        for (String secret : List.of(PASSWORD, key.substring(key.length() - 30), visitor.storedId().substring(10), "short-id")) {
            assertEquals(List.of(), all.lines().filter(line -> line.contains(secret)).toList());
        }
    }

    private static void setUp(StandardContext context) {
        Site.formLogin(context);
        context.addSecurityRole("admin");
        context.setRealm(new NullRealm() {
            @Override
            public Principal authenticate(String name, String password) {
                return switch (name) {
                    case "nested" -> generic(name, new Account("inner", PASSWORD), null);
                    case "own" -> new Account(name, PASSWORD);
                    case "subclass" -> userOfDatabase(name);
                    case "badge" -> generic(name, new Badge(name, 7), null);
                    case "attributes" -> generic(name, null, Map.of("mail", "ann@example.com", "userPassword", PASSWORD));
                    default -> generic(name, null, null);
                };
            }

            @Override
            protected boolean hasRoleInternal(Principal principal, String role) {
                return principal instanceof Account ? role.equals("buyer") : super.hasRoleInternal(principal, role);
            }
        });
    }

    /** Returns a buyer's principal, with the password and the attributes if this Tomcat's class has room for them. */
    private static Principal generic(String name, Principal user, Map<String, Object> attributes) {
        Constructor<?> constructor = longestConstructor();
        Object[] arguments = Arrays.stream(constructor.getParameterTypes()).map(type -> type == String.class ? PASSWORD
                : type == List.class ? List.of("buyer") : type == Principal.class ? user : type == Map.class ? attributes : null).toArray();
        arguments[0] = name;
        try {
            return (Principal) constructor.newInstance(arguments);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns Tomcat's subclass of GenericPrincipal, which asks a database for its roles. */
    private static Principal userOfDatabase(String name) {
        MemoryUserDatabase database = new MemoryUserDatabase();
        User user = database.createUser(name, PASSWORD, null);
        user.addRole(database.createRole("buyer", null));
        return new UserDatabaseRealm.UserDatabasePrincipal(user, database);
    }

    private static Constructor<?> longestConstructor() {
        return Arrays.stream(GenericPrincipal.class.getConstructors()).max(Comparator.comparing((Constructor<?> constructor) ->
                Arrays.asList(constructor.getParameterTypes()).contains(Map.class)).thenComparing(Constructor::getParameterCount))
                .orElseThrow();
    }

    private static Visitor logIn(String name) {
        Visitor visitor = SITE.visitor();
        visitor.run(A, (request, response) -> {
            request.getSession();
            request.login(name, PASSWORD);
            SITE.manager(A).findSession(request.getSession().getId()).setNote(Constants.SESS_PASSWORD_NOTE, PASSWORD);
            return null;
        });
        return visitor;
    }

    private static HttpResponse<String> post(Visitor visitor, HttpRequest.Builder request, String form) {
        return visitor.send(request.header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString(form))).join();
    }

    private static void assertStoresNoPassword(Visitor visitor) {
        assertFalse(stored(visitor).contains(PASSWORD), "the password is stored");
    }

    private static String stored(Visitor visitor) {
        return SITE.client().peek(visitor.storedId()).attributes().stream().map(attribute -> new String(attribute.value(), ISO_8859_1))
                .toList().toString();
    }
}
