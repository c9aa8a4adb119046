package io.github.sessnode.tomcat;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Runs with -Pall, on the last Tomcat that is too old. */
@EnabledIfSystemProperty(named = "tomcat.test.version", matches = "9\\.0\\.29")
final class TomcatVersionTest {
    @Test
    void theContextDoesNotStart() {
        try (Site site = new Site("old")) {
            assertFalse(site.deploy(Server.A, context -> { }).getState().isAvailable());
        }
        String message = assertThrows(IllegalArgumentException.class, TomcatVersion::check).getMessage();
        assertTrue(message.contains("9.0.29 is too old") && message.contains("9.0.30"), message);
    }
}
