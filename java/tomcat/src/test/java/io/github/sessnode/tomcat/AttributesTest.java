package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.Commit;
import io.github.sessnode.LimitException;
import io.github.sessnode.SessionVersion;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionActivationListener;
import jakarta.servlet.http.HttpSessionEvent;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.catalina.session.ManagerBase;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What a session holds, and what travels for it. */
final class AttributesTest {
    private static final Site SITE = Site.of("attributes");
    private static final Site ORACLE = Site.oracle("attributes-oracle", context -> { });
    private static final byte[] GARBAGE = {1, 2, 3};

    /** Counts how often it is deserialized. */
    static final class Counted implements Serializable {
        static final AtomicInteger READS = new AtomicInteger();
        private static final long serialVersionUID = 1;

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            READS.incrementAndGet();
        }
    }

    /** Has state that only its activation restores. */
    static final class Activated implements Serializable, HttpSessionActivationListener {
        private static final long serialVersionUID = 1;
        private transient int activations;

        @Override
        public void sessionDidActivate(HttpSessionEvent event) {
            activations++;
        }

        @Override
        public String toString() {
            return "activations: " + activations;
        }
    }

    static List<Site> both() {
        return List.of(SITE, ORACLE);
    }

    @AfterAll
    static void stop() {
        SITE.close();
        ORACLE.close();
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void objectChangedInPlaceIsSaved(Site site) {
        Visitor visitor = site.visitor().set(A, "cart", new ArrayList<>());
        for (int i = 0; i < 4; i++) {
            int item = i;
            visitor.change(i % 2 == 0 ? B : A, session -> {
                assertSame(Site.cart(session), Site.cart(session));
                Site.cart(session).add(item);
            });
        }
        assertEquals("[0, 1, 2, 3]", visitor.get(B, "cart"));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void namesTimesAndTimeoutAreTheSameOnEveryServer(Site site) {
        Visitor visitor = site.visitor();
        List<String> names = List.of("", "gone", "sessnode:principal", "sessnode:tomcat:context", "é");
        String created = visitor.run(A, (request, response) -> {
            HttpSession session = request.getSession();
            names.forEach(name -> session.setAttribute(name, "x"));
            assertTrue(session.isNew());
            assertEquals(1800, session.getMaxInactiveInterval());
            return session.getCreationTime();
        });
        visitor.change(B, session -> {
            session.removeAttribute("gone");
            session.setMaxInactiveInterval(77);
        });
        visitor.run(A, (request, response) -> request.changeSessionId());
        for (Server server : List.of(A, B)) {
            assertEquals("[, sessnode:principal, sessnode:tomcat:context, é] 77 false " + created, visitor.read(server, session ->
                    new TreeSet<>(Collections.list(session.getAttributeNames())) + " " + session.getMaxInactiveInterval() + " "
                            + session.isNew() + " " + session.getCreationTime()));
        }
    }

    @Test
    void serverThatGetsAllRequestsForgetsRemovedNames() {
        Visitor visitor = SITE.visitor().set(A, "cart", new ArrayList<>());
        List<WeakReference<String>> names = new CopyOnWriteArrayList<>();
        visitor.change(A, session -> {
            for (int i = 0; i < 100; i++) {
                String name = "conversation" + i;
                names.add(new WeakReference<>(name));
                session.setAttribute(name, i);
            }
        });
        visitor.change(A, session -> names.forEach(name -> session.removeAttribute(name.get())));
        assertEquals("[tea]", visitor.change(A, session -> Site.cart(session).add("tea")).get(A, "cart"));
        System.gc();
        assertEquals(0, names.stream().filter(name -> name.get() != null).count());
    }

    @Test
    void requestThatArrivesWhileAnotherAbandonsTheCopyStoresItsWrite() {
        Visitor visitor = SITE.visitor().set(A, "note", "old");
        visitor.start(A, (request, response) -> {
            request.getSession().setAttribute("upload", new byte[3 << 20]);
            SessnodeSession copy = (SessnodeSession) SITE.manager(A).findSession(visitor.cookie);
            var caller = new StoredSession.Caller(CurrentRequest.holderOf(copy), false, null, false);
            assertThrows(LimitException.class, () -> copy.stored.commit(caller)); // This stops before the copy is dropped.
            return visitor.set(A, "note", "new");
        }).join();
        assertEquals("new new", visitor.get(A, "note") + " " + visitor.get(B, "note"));
    }

    @Test
    void oneLoadAndAtMostOneCommitForARequest() {
        Visitor visitor = SITE.visitor().set(A, "cart", new ArrayList<>(List.of(new HashSet<>(Set.of("a", "b")))));
        SessnodeManager manager = SITE.manager(B);
        long loads = manager.getLoadCount();
        long commits = manager.getCommitCount();
        SessionVersion before = SITE.client().peek(visitor.storedId());
        visitor.run(B, (request, response) -> request.isRequestedSessionIdValid() + " " + Site.cart(request.getSession()));
        assertEquals(before.stamp(), SITE.client().peek(visitor.storedId()).stamp(), "a read has become a write");
        visitor.change(B, session -> {
            Site.cart(session).add("c");
            session.setAttribute("x", 1);
            session.setMaxInactiveInterval(600);
        });
        assertEquals(List.of(loads + 2, commits + 1), List.of(manager.getLoadCount(), manager.getCommitCount()));
    }

    @Test
    void onlyChangedAttributesTravel() {
        Visitor visitor = SITE.visitor().set(A, "cart", new ArrayList<>()).set(A, "kept", new ArrayList<>()).set(A, "gone", 1);
        SessionVersion before = SITE.client().peek(visitor.storedId());
        Pause pause = new Pause();
        var slow = visitor.start(B, (request, response) -> {
            pause.hold();
            request.getSession().getAttribute("kept");
            request.getSession().removeAttribute("gone");
            return Site.cart(request.getSession()).add("tea");
        });
        pause.awaitReached();
        visitor.set(A, "parallel", 2);
        pause.resume();
        assertEquals(200, slow.join().statusCode());
        SessionVersion after = SITE.client().peek(visitor.storedId());
        assertEquals(before.attribute("kept").stamp(), after.attribute("kept").stamp());
        assertNull(after.attribute("gone"));
        for (Server server : List.of(A, B)) {
            assertEquals("[tea] 2", visitor.read(server, session -> Site.cart(session) + " " + session.getAttribute("parallel")));
        }
    }

    @Test
    void valueIsDeserializedOnFirstUseAndNotAgain() {
        Visitor visitor = SITE.visitor().set(A, "counted", new Counted());
        int reads = Counted.READS.get();
        visitor.set(B, "other", 1);
        assertEquals(reads, Counted.READS.get());
        visitor.get(B, "counted");
        visitor.set(A, "other", 2).get(B, "counted");
        visitor.get(A, "counted");
        assertEquals(reads + 1, Counted.READS.get());
    }

    @Test
    void activationListenerIsToldOfItsMove() {
        Visitor visitor = SITE.visitor().set(A, "bean", new Activated());
        assertEquals(List.of("activations: 0", "activations: 1", "activations: 1"),
                List.of(visitor.get(A, "bean"), visitor.get(B, "bean"), visitor.get(B, "bean")));
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void parallelRequestsShareOneSessionObject(Site site) {
        Visitor visitor = site.visitor().set(A, "cart", new ArrayList<>());
        AtomicReference<HttpSession> first = new AtomicReference<>();
        Pause pause = new Pause();
        var slow = visitor.start(B, (request, response) -> {
            first.set(request.getSession());
            List<Object> cart = Site.cart(request.getSession());
            pause.hold();
            return cart.add("slow");
        });
        pause.awaitReached();
        visitor.change(B, session -> {
            assertSame(first.get(), session);
            Site.cart(session).add("quick");
        });
        pause.resume();
        assertEquals(200, slow.join().statusCode());
        assertEquals("[quick, slow]", visitor.get(A, "cart"));
    }

    @Test
    void synchronizedIncrementsOnOneServerAreAllStored() {
        Visitor visitor = SITE.visitor().set(A, "n", 0);
        var requests = Collections.nCopies(40, B).stream().map(server -> visitor.start(server, (request, response) -> {
            HttpSession session = request.getSession();
            synchronized (session) {
                session.setAttribute("n", (Integer) session.getAttribute("n") + 1);
            }
            return null;
        })).toList();
        requests.forEach(request -> assertEquals(200, request.join().statusCode()));
        assertEquals("40", visitor.get(A, "n"));
    }

    @Test
    void unserializableValueStaysLocalAndSparesTheOthers() {
        Visitor visitor = SITE.visitor().change(A, session -> {
            session.setAttribute("local", new Object());
            session.setAttribute("deep", new ArrayList<>(List.of(new Object())));
            session.setAttribute("plain", 1);
        });
        assertEquals("[plain]", visitor.read(B, session -> Collections.list(session.getAttributeNames())));
        assertEquals("3", visitor.read(A, session -> Collections.list(session.getAttributeNames()).size()));
    }

    @Test
    void eachCauseUnderOneNameIsReportedOnce() {
        try (Warnings warnings = new Warnings("causes"); Site site = Site.of("causes")) {
            for (Object bean : List.of(new Object(), Runtime.getRuntime(), new Object())) {
                site.visitor().set(A, "beans", new ArrayList<>(List.of(bean))).set(A, "bean", bean);
            }
            for (String type : List.of("java.lang.Object", "java.lang.Runtime")) {
                assertEquals(1, warnings.count("NotSerializableException: " + type), warnings::toString);
                assertEquals(1, warnings.count("stays on this server: " + type), warnings::toString);
            }
        }
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("both")
    void unserializableValueIsRefusedIfDistributable(Site site) {
        site.context(A).setDistributable(true);
        try {
            site.visitor().change(A, session ->
                    assertThrows(IllegalArgumentException.class, () -> session.setAttribute("x", new Object())));
        } finally {
            site.context(A).setDistributable(false);
        }
    }

    @Test
    void filtersKeepValuesLocalAndRefuseClasses() {
        try (Site site = Site.of("filters", context -> {
            ManagerBase manager = (ManagerBase) context.getManager();
            manager.setSessionAttributeNameFilter("(?!secret).*");
            manager.setSessionAttributeValueClassNameFilter("java\\..*");
        }, "serialFilter=!java.util.HashSet")) {
            Visitor visitor = site.visitor().change(A, session -> {
                session.setAttribute("secret", "x");
                session.setAttribute("top", new Counted());
                session.setAttribute("nested", new ArrayList<>(List.of(new Counted())));
                session.setAttribute("set", new HashSet<>());
                session.setAttribute("plain", "y");
            });
            int reads = Counted.READS.get();
            assertEquals("x", visitor.get(A, "secret"));
            assertEquals(List.of("null", "null", "null", "null", "y"),
                    List.of("secret", "top", "nested", "set", "plain").stream().map(name -> visitor.get(B, name)).toList());
            assertEquals(reads, Counted.READS.get());
        }
    }

    @Test
    void unreadableValueCostsOnlyItselfAndKeepsItsBytes() {
        Visitor visitor = withGarbage(SITE);
        assertEquals("null 1", visitor.read(B, session -> session.getAttribute("old") + " " + session.getAttribute("plain")));
        visitor.set(B, "plain", 2);
        assertNotNull(SITE.client().peek(visitor.storedId()).attribute("old"));
    }

    @Test
    void unreadableValueUnderTheOtherPolicies() {
        try (Site site = new Site("policies")) {
            site.deploy(A, context -> { }, "unreadable=fail");
            site.deploy(B, context -> { }, "unreadable=Quarantine");
            Visitor failing = withGarbage(site).change(A, session -> {
                assertThrows(IllegalStateException.class, () -> session.getAttribute("old"));
                session.setAttribute("old", new Journal.Bound("new"));
            });
            assertEquals("new", failing.get(B, "old"));
            Visitor moved = withGarbage(site);
            assertEquals("null", moved.get(B, "old"));
            assertNotNull(site.client().peek(moved.storedId()).attribute("sessnode:quarantine:old"));

            site.manager(A).setProperty("unreadable", "invalidate");
            site.context(A).reload();
            Visitor ended = withGarbage(site);
            assertEquals("null", ended.get(A, "old"));
            assertEquals("no session", ended.get(B, "plain"));
            assertEquals(List.of("destroyed {plain=1}"), Journal.ends(ended));
        }
    }

    @Test
    void movingTheDeadlineKeepsAParallelChangeOfTheTimeout() {
        Visitor visitor = SITE.visitor().set(A, "x", 1);
        SITE.client().commit(Commit.update(visitor.storedId()).expiry(Duration.ofMinutes(30), Duration.ofHours(1)));
        visitor.run(A, (request, response) -> {
            HttpSession slow = request.getSession();
            visitor.change(B, session -> session.setMaxInactiveInterval(7200));
            slow.setAttribute("x", 2);
            response.flushBuffer(); // the second commit starts from the version that this one returns
            slow.setAttribute("y", 3);
            return null;
        });
        assertEquals(Duration.ofHours(2), SITE.client().peek(visitor.storedId()).idleTimeout());
        assertEquals("2", visitor.get(B, "x"));
        assertEquals("3", visitor.get(B, "y"));
    }

    @Test
    void lifetimeMovesAlongAndTimeoutZeroMeansNone() {
        Visitor visitor = SITE.visitor().set(A, "x", 1);
        SITE.client().commit(Commit.update(visitor.storedId()).expiry(Duration.ofMinutes(30), Duration.ofHours(1)));
        visitor.get(B, "x");
        SessionVersion moved = SITE.client().peek(visitor.storedId());
        assertEquals(Duration.ofMinutes(30), moved.idleTimeout());
        assertTrue(moved.deadline().isAfter(Instant.now().plus(Duration.ofHours(24))), moved.deadline().toString());

        visitor.change(B, session -> session.setMaxInactiveInterval(0));
        SessionVersion endless = SITE.client().peek(visitor.storedId());
        assertEquals(Duration.ZERO, endless.idleTimeout());
        assertTrue(endless.deadline().isAfter(Instant.now().plus(Duration.ofDays(89))), endless.deadline().toString());
        assertEquals("true", visitor.read(A, session -> session.getMaxInactiveInterval() <= 0));
        assertEquals(endless.stamp(), SITE.client().peek(visitor.storedId()).stamp());

        visitor.change(B, session -> session.setMaxInactiveInterval(Integer.MAX_VALUE));
        assertEquals(String.valueOf(Integer.MAX_VALUE), visitor.read(A, HttpSession::getMaxInactiveInterval));
    }

    @Test
    void tooManyAttributesFailOneRequestButNotTheSession() {
        Visitor visitor = SITE.visitor().set(A, "kept", 1);
        assertEquals(503, visitor.start(A, (request, response) -> {
            for (int i = 0; i < 300; i++) {
                request.getSession().setAttribute("a" + i, i);
            }
            return "stored";
        }).join().statusCode());
        visitor.set(A, "later", 2);
        for (Server server : List.of(A, B)) {
            assertEquals("[kept, later]", visitor.read(server, session -> new TreeSet<>(Collections.list(session.getAttributeNames()))));
        }
    }

    @Test
    void valueBeyondAnyFrameFailsOneRequestButNotTheSession() {
        Visitor visitor = SITE.visitor().set(A, "value", 1);
        assertEquals(503, visitor.start(A, Way.RETURN.after(new byte[3 << 20])).join().statusCode());
        assertEquals("1", visitor.set(A, "later", 2).get(A, "value"));
        assertEquals("2", visitor.get(B, "later"));
    }

    @Test
    void requestFailsIfAParallelCommitHasDroppedItsChange() {
        Visitor visitor = SITE.visitor().set(A, "kept", 1);
        Pause pause = new Pause();
        var slow = visitor.start(A, (request, response) -> {
            request.getSession().setAttribute("kept", 2);
            pause.hold();
            return "stored";
        });
        pause.awaitReached();
        assertEquals(503, visitor.start(A, Way.RETURN.after(Way.TOO_LARGE)).join().statusCode());
        pause.resume();
        assertEquals(503, slow.join().statusCode());
        assertEquals("1", visitor.get(A, "kept"));
    }

    @Test
    void storedFormat() {
        Visitor visitor = SITE.visitor().set(A, "name", "x");
        SessionVersion version = SITE.client().peek(visitor.storedId());
        assertEquals("aced000574000178", HexFormat.of().formatHex(version.attribute("name").value()));
        assertEquals("attributes", new String(version.attribute("sessnode:tomcat:context").value(), StandardCharsets.UTF_8));
        assertEquals(visitor.read(B, HttpSession::getCreationTime),
                new String(version.attribute("sessnode:tomcat:created").value(), StandardCharsets.UTF_8));
        assertEquals(3, version.attributes().size());
    }

    private static Visitor withGarbage(Site site) {
        Visitor visitor = site.visitor().set(A, "plain", 1);
        site.client().commit(Commit.update(visitor.storedId()).set("old", GARBAGE));
        return visitor;
    }
}
