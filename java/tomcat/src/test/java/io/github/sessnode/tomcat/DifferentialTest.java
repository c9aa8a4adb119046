package io.github.sessnode.tomcat;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * Random visits give the same values and callbacks on StandardManager as on our manager in one Tomcat and in two. The property
 * {@code seed} sets the first seed.
 */
final class DifferentialTest {
    private static final long FIRST_SEED = Long.getLong("seed", 1);
    private static final int VISITS_AT_ONCE = 24;
    private static final int CONTEXT_LINES = 40;

    @Test
    void someVisitsAgree() {
        compare(FIRST_SEED, 4);
    }

    @Test
    @Tag("slow")
    void manyVisitsAgree() {
        compare(FIRST_SEED + 4, 60);
    }

    private static void compare(long firstSeed, int seeds) {
        ExecutorService pool = Executors.newFixedThreadPool(VISITS_AT_ONCE);
        try (Site oracle = Site.oracle("standard", context -> { }); Site one = new Site("one-tomcat"); Site two = Site.of("two-tomcats")) {
            one.deploy(Server.A, context -> { });
            List<Executable> checks = new ArrayList<>();
            for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
                Future<List<String>> want = pool.submit(new RandomVisit(oracle, seed)::run);
                for (Site site : List.of(one, two)) {
                    Future<List<String>> got = pool.submit(new RandomVisit(site, seed)::run);
                    String visit = "-Dseed=" + seed + " on " + site;
                    checks.add(() -> assertAll(visit, () -> assertSameLines(want.get(), got.get())));
                }
            }
            assertAll(checks);
        } finally {
            pool.shutdownNow();
        }
    }

    private static void assertSameLines(List<String> want, List<String> got) {
        for (int i = 0; i < want.size(); i++) {
            List<String> before = want.subList(Math.max(0, i - CONTEXT_LINES), i);
            assertEquals(want.get(i), got.get(i), () -> "after\n" + String.join("\n", before) + "\n");
        }
    }
}
