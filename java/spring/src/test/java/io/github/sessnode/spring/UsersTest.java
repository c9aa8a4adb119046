package io.github.sessnode.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.github.sessnode.Device;
import io.github.sessnode.LoginRefusedException;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.UserLimit;
import io.github.sessnode.internal.web.MissingUsers;
import java.io.Serializable;
import java.net.http.HttpResponse;
import java.security.Principal;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextImpl;

/** Limits, devices and blocks. */
class UsersTest {
    private final Server server = Server.shared(0);
    private final SessnodeSessionRepository repository = server.repository();
    private final String name = "user-" + UUID.randomUUID();

    @Test
    void blockedFormLoginGets403AndStaysAnonymous() {
        Browser before = new Browser().logIn(server, name);
        assertEquals(1, repository.user(name).logOut(Duration.ofHours(1)));
        assertEquals(302, before.status(server, "/me"));
        HttpResponse<String> refused = before.logIn(Server.shared(1), name, "secret").join();
        assertEquals(403, refused.statusCode());
        assertTrue(refused.body().contains("may not log in again yet"), refused.body());
        assertEquals(List.of(), refused.headers().allValues("Set-Cookie"));
        assertEquals(302, before.status(server, "/me"));
    }

    @Test
    void sessionOfAnAgentWhoSwitchesUsersStaysTheAgents() {
        String agentName = "agent-" + name;
        Browser customer = new Browser().logIn(server, name);
        Browser agent = new Browser().logIn(server, agentName);
        String handle = repository.user(agentName).devices().get(0).handle();
        for (String target : List.of("other-" + name, name)) {
            assertEquals(302, agent.post(server, "/login/impersonate", "username=" + target).join().statusCode());
            assertEquals(target, agent.page(Server.shared(1), "/me"));
        }
        assertEquals(List.of(customer.id()), server.client().sessionsOf(name));
        assertTrue(repository.user(agentName).endDevice(handle));
        assertEquals(302, agent.status(server, "/me"));
        assertEquals(name, customer.page(server, "/me"));
    }

    @Test
    void deviceKeepsItsHandleWhenTheSecurityContextChanges() {
        SessnodeSession session = logIn("Firefox", null);
        String handle = repository.user(name).devices().get(0).handle();
        session.setAttribute("SPRING_SECURITY_CONTEXT", new SecurityContextImpl());
        session.changeSessionId();
        repository.save(session);
        assertEquals("Firefox", repository.findById(session.getId()).getAttribute(SessnodeSessionRepository.LABEL));
        assertTrue(repository.user(name).endDevice(handle));
    }

    @Test
    void sessionThatALimitHasEndedIsNotSavedAgain() {
        SessnodeSession inFlight = logIn("Firefox", null);
        assertThrows(LoginRefusedException.class, () -> logIn("Edge", UserLimit.refusing(1)));
        logIn("Safari", UserLimit.of(1));
        inFlight.setAttribute("SPRING_SECURITY_CONTEXT", new SecurityContextImpl());
        inFlight.changeSessionId();
        repository.save(inFlight);
        assertEquals(List.of("Safari"), repository.user(name).devices().stream().map(Device::label).toList());
    }

    @Test
    void loginThatAParallelRequestHasClearedIsNotSavedAgain() {
        SessnodeSession inFlight = logIn("Firefox", null);
        SessnodeSession parallel = repository.findById(inFlight.getId());
        parallel.removeAttribute(PRINCIPAL_NAME_INDEX_NAME);
        repository.save(parallel);
        assertEquals(0, repository.user(name).logOut());
        inFlight.setAttribute("SPRING_SECURITY_CONTEXT", new SecurityContextImpl());
        repository.save(inFlight);
        assertEquals(List.of(), repository.user(name).devices());
    }

    @Test
    void limitThatNeverMeetsAUserCausesAWarning() {
        try (Console console = new Console(); Server limited = Server.connected(new SpringApplicationBuilder(Shop.class), Console.WARNINGS,
                "sessnode.application=unmet", "sessnode.user-limit=1")) {
            Consumer<String> storeUserIn = attribute -> {
                SessnodeSession session = limited.repository().createSession();
                session.setAttribute(attribute, name);
                limited.repository().save(session);
            };
            Collections.nCopies(MissingUsers.SESSIONS_MIN + 1, "user").forEach(storeUserIn);
            assertEquals(1, console.count("sessnode.user-limit has had no effect"), console::toString);

            Collections.nCopies(2, PRINCIPAL_NAME_INDEX_NAME).forEach(storeUserIn); // The warning names this remedy.
            assertEquals(1, limited.client().sessionsOf(name).size());
        }
    }

    private record Account(String name, String passwordHash) implements Serializable { }

    private record NamedAccount(String getName, String passwordHash) implements Principal, Serializable { }

    private record UserId(long value) implements Serializable { }

    private record TenantsUser(String tenant, long id) implements Serializable { }

    private static final class NamingToken extends TestingAuthenticationToken {
        private static final long serialVersionUID = 1;

        NamingToken(Account account) {
            super(account, "");
        }

        @Override
        public String getName() {
            return ((Account) getPrincipal()).name();
        }
    }

    @Test
    void typeOfAPrincipalDecidesWhetherItHasAName() {
        try (Console console = new Console(); Server own = Server.connected(new SpringApplicationBuilder(Shop.class), Console.WARNINGS,
                "sessnode.application=principals", "sessnode.user-name-classes=" + TenantsUser.class.getName())) {
            Function<Object, Authentication> tokenOf = principal -> new TestingAuthenticationToken(principal, "");
            Function<Authentication, String> logIn = token -> {
                SessnodeSession session = own.repository().createSession();
                session.setAttribute("SPRING_SECURITY_CONTEXT", new SecurityContextImpl(token));
                own.repository().save(session);
                return session.getId();
            };
            Account account = new Account("ann", "THE-HASH");
            for (Object named : List.of(name, 42L, new UserId(7), new TenantsUser("shop", 7), new NamedAccount("bob", "THE-HASH"),
                    new NamingToken(account))) {
                Authentication token = tokenOf.apply(named);
                assertEquals(List.of(logIn.apply(token)), List.copyOf(own.repository().findByPrincipalName(token.getName()).keySet()));
            }
            assertEquals(0, console.count("has no name"), console::toString);

            for (Object nameless : List.of(account, tokenOf.apply(account), Collections.singletonMap("password", "THE-HASH"))) {
                assertNull(own.client().peek(logIn.apply(tokenOf.apply(nameless))).attribute(SessnodeClient.PRINCIPAL));
            }
            assertEquals(1, console.count(Account.class.getName() + " has no name"), console::toString);
            assertEquals(0, console.count("THE-HASH"), console::toString);
        }
    }

    private SessnodeSession logIn(String label, UserLimit limit) {
        SessnodeSession session = repository.createSession();
        session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, name);
        session.setAttribute(SessnodeSessionRepository.LABEL, label);
        session.setAttribute(SessnodeSessionRepository.USER_LIMIT, limit);
        repository.save(session);
        return session;
    }
}
