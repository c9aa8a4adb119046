package io.github.sessnode.redistests;

import static io.github.sessnode.redistests.Shop.NOBODY;
import static io.github.sessnode.redistests.Site.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.params.provider.EnumSource.Mode.MATCH_ANY;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.core.BoundSetOperations;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import org.springframework.session.data.redis.RedisIndexedSessionRepository.RedisSession;

/** Each library on two Tomcats without sticky routing. With -Dredis.server=redis-server, the same tests run on Redis. */
class LibrariesTest {
    private static Store store;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        store = Store.stable(directory);
    }

    @AfterAll
    static void stop() throws Exception {
        store.stop();
    }

    @ParameterizedTest
    @EnumSource
    void loginKeepsTheCartUnderANewId(Library library) throws Exception {
        Site site = store.site(library);
        Visitor visitor = new Visitor();
        String before = visitor.get(site.a(), "/add?tea");
        if (library.broadcastsEvents()) { // Redisson loads the new session on b, and must not rename it meanwhile
            site.hears("created " + before);
        }
        Visitor thief = visitor.copy();
        assertNotEquals(before, visitor.get(site.b(), "/login?ann"));
        site.shows("ann [tea]", visitor);
        site.shows(NOBODY, thief);
    }

    @ParameterizedTest
    @EnumSource
    void changesReachTheOtherServer(Library library) throws Exception {
        Site site = store.site(library);
        Visitor visitor = new Visitor();
        visitor.get(site.a(), "/login?bob");
        visitor.get(site.b(), "/add?milk");
        site.shows("bob [milk]", visitor);
        visitor.get(site.a(), "/add?rice");
        site.shows("bob [milk, rice]", visitor);
        if (library != Library.REDISSON_MEMORY_AFTER_REQUEST) { // which writes back its whole copy, also on Redis
            visitor.get(site.b(), "/remove?milk");
            site.shows("bob [rice]", visitor);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"SPRING", "SPRING_INDEXED", "REDISSON"})
    void parallelRequestsLoseNothing(Library library) throws Exception {
        Site site = store.site(library);
        Visitor visitor = new Visitor();
        visitor.get(site.a(), "/login?cat");
        List<Integer> items = IntStream.range(10, 42).boxed().toList();
        ExecutorService pool = Executors.newFixedThreadPool(4);
        try {
            List<Callable<String>> requests = items.stream()
                    .<Callable<String>>map(i -> () -> visitor.get(site.both().get(i % 2), "/add?" + i)).toList();
            for (Future<String> request : pool.invokeAll(requests)) {
                request.get();
            }
        } finally {
            pool.shutdown();
        }
        site.shows("cat " + items, visitor);
    }

    @ParameterizedTest
    @EnumSource
    void logoutHoldsOnBothServers(Library library) throws Exception {
        Site site = store.site(library);
        Visitor visitor = new Visitor();
        String id = visitor.get(site.a(), "/login?dan");
        site.shows("dan []", visitor);
        visitor.copy().get(site.b(), "/logout");
        if (library.broadcastsEvents()) { // the session stays for a minute, and each server notes when it has ended its copy
            eventually(2L, () -> store.redis(library).scard(library + ":redisson:tomcat_notified_nodes:" + id));
        }
        site.shows(NOBODY, visitor);
    }

    @ParameterizedTest
    @EnumSource(names = {"SPRING", "SPRING_INDEXED", "REDISSON"})
    void requestInFlightDoesNotUndoALogout(Library library) throws Exception {
        Site site = store.site(library);
        Visitor visitor = new Visitor();
        visitor.get(site.a(), "/login?eve");
        site.a().shop.interruption.set(() -> visitor.copy().get(site.b(), "/logout"));
        visitor.copy().attempt(site.a(), "/interrupted"); // Spring may report that the session is gone
        // Redis keeps the late write as a hash without a creation time, on which Spring fails until the hash expires.
        String want = library == Library.SPRING && Store.IS_REDIS ? Visitor.FAILED : NOBODY;
        for (Server server : site.both()) {
            assertEquals(want, visitor.copy().attempt(server, "/show"));
        }
    }

    @ParameterizedTest
    @EnumSource(mode = MATCH_ANY, names = {"SPRING_INDEXED.*", "REDISSON_BROADCAST", "REDISSON_MEMORY"})
    void bothServersHearOfCreationAndLogout(Library library) throws Exception {
        Site site = store.site(library);
        Visitor visitor = new Visitor();
        site.hears("created " + visitor.get(site.a(), "/add?tea"));
        String id = visitor.get(site.a(), "/login?fay");
        visitor.get(site.a(), "/logout");
        site.hears((library.isRedisson() ? "destroyed " : "deleted ") + id + " fay");
    }

    @ParameterizedTest
    @EnumSource(mode = MATCH_ANY, names = "SPRING_INDEXED.*")
    void expiryIsReportedWithTheContentsAndCleansTheIndex(Library library) throws Exception {
        Site site = store.site(library);
        Visitor visitor = new Visitor();
        String id = visitor.get(site.a(), "/login?gus");
        String index = "spring:session:index:" + Shop.USER + ":gus";
        assertEquals(1, store.redis(library).scard(index));
        visitor.get(site.b(), "/timeout?1");
        site.hears("expired " + id + " gus");
        assertEquals(0, store.redis(library).scard(index));
        site.shows(NOBODY, visitor);
    }

    @Test
    void plainRepositoryLeavesExpiryToTheStore() throws Exception {
        Site site = store.site(Library.SPRING);
        Visitor visitor = new Visitor();
        String key = "spring:session:sessions:" + visitor.get(site.a(), "/login?hal");
        assertTrue(store.redis(Library.SPRING).ttl(key) > 0);
        visitor.attempt(site.b(), "/timeout?1"); // a slow request outlives its session
        eventually(0L, () -> store.redis(Library.SPRING).exists(key));
        site.shows(NOBODY, visitor);
    }

    @Test
    void redissonSetsATimeToLiveAndExpiresSessions() throws Exception {
        Site site = store.site(Library.REDISSON);
        Visitor visitor = new Visitor();
        String id = visitor.get(site.a(), "/login?ida");
        assertTrue(store.redis(Library.REDISSON).ttl("REDISSON:redisson:tomcat_session:" + id) > 0); // set by a script
        visitor.get(site.a(), "/timeout?1");
        eventually(true, () -> {
            site.a().expireSessions();
            return site.a().events.contains("destroyed " + id + " ida");
        });
        site.shows(NOBODY, visitor);
    }

    @Test
    void indexFollowsLoginsAndLogsOutEverywhere() throws Exception {
        Site site = store.site(Library.SPRING_INDEXED);
        RedisIndexedSessionRepository repository = site.a().indexedRepository();
        Visitor phone = new Visitor();
        Visitor laptop = new Visitor();
        phone.get(site.a(), "/login?joe");
        String phoneId = phone.get(site.b(), "/login?joe"); // empties the index and fills it again
        String laptopId = laptop.get(site.b(), "/login?joe");
        assertEquals(Set.of(phoneId, laptopId), repository.findByPrincipalName("joe").keySet());

        laptopId = laptop.get(site.a(), "/login?kim");
        repository.findByPrincipalName("joe").keySet().forEach(repository::deleteById);
        assertEquals(Set.of(), repository.findByPrincipalName("joe").keySet());
        assertEquals(Set.of(laptopId), repository.findByPrincipalName("kim").keySet());
        site.shows(NOBODY, phone);
        site.shows("kim []", laptop);
    }

    @Test
    void minuteSetHoldsThousandsOfSessions() throws Exception {
        RedisIndexedSessionRepository repository = store.site(Library.SPRING_INDEXED).a().indexedRepository();
        Instant accessed = Instant.now().plus(Duration.ofDays(1));
        BoundSetOperations<String, Object> minute = minuteSet(repository, accessed);
        addMembers(minute, 5_000);
        String id = save(repository, accessed);
        assertEquals(5_001, minute.members().size());
        assertTrue(minute.isMember("expires:" + id));
        repository.deleteById(id);
        assertEquals(5_000, minute.size());
    }

    @Test
    void fullMinuteSetNamesTheLimitAndCanBeAvoided() throws Exception {
        assumeFalse(Store.IS_REDIS, "Redis has no such limit");
        Instant accessed = Instant.now().plus(Duration.ofDays(2));
        RedisIndexedSessionRepository repository = store.site(Library.SPRING_INDEXED).a().indexedRepository();
        BoundSetOperations<String, Object> minute = minuteSet(repository, accessed);
        addMembers(minute, 19_500);
        DataAccessException refusal = assertThrows(DataAccessException.class, () -> {
            for (int i = 0; i < 1000; i++) {
                save(repository, accessed);
            }
        });
        assertTrue(refusal.getMostSpecificCause().getMessage().contains("-limits session="), refusal.getMostSpecificCause().getMessage());

        RedisIndexedSessionRepository without = store.site(Library.SPRING_INDEXED_WITHOUT_MINUTE_SETS).a().indexedRepository();
        assertNotNull(without.findById(save(without, accessed)));
        assertEquals(0, minuteSet(without, accessed).size());
    }

    /** Returns the set of the sessions that were last used in the same minute, and have the default timeout. */
    private static BoundSetOperations<String, Object> minuteSet(RedisIndexedSessionRepository repository, Instant accessed) {
        Instant end = accessed.plus(Duration.ofMinutes(31)).truncatedTo(ChronoUnit.MINUTES);
        return repository.getSessionRedisOperations().boundSetOps("spring:session:expirations:" + end.toEpochMilli());
    }

    private static void addMembers(BoundSetOperations<String, Object> minute, int count) {
        minute.add(Stream.generate(() -> "expires:" + UUID.randomUUID()).limit(count).toArray());
    }

    private static String save(RedisIndexedSessionRepository repository, Instant accessed) {
        RedisSession session = repository.createSession();
        session.setLastAccessedTime(accessed);
        repository.save(session);
        return session.getId();
    }
}
