package io.github.sessnode.internal.locks;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Learns which pages should wait for a job that begins during their requests. A page that starts jobs sees its object change during the
 * wait. One that changes its objects itself waits in vain for other users' jobs, and so does one whose job takes too long. A page is
 * named by a request's method and path.
 */
public final class Patience {
    private static final int PAGES_MAX = 64;
    private static final int CREDIT_MAX = 4;

    /** A wait that helps adds one, and a wait in vain takes one away. */
    private final Map<List<String>, Integer> credits = new ConcurrentHashMap<>();

    public boolean waits(String page) {
        return credits.getOrDefault(withoutIds(page), credits.size() < PAGES_MAX ? 0 : -1) >= 0;
    }

    public void noteWait(String page, boolean hasHelped) {
        if (waits(page)) {
            credits.merge(withoutIds(page), hasHelped ? 1 : -1, (credit, step) -> Math.min(credit + step, CREDIT_MAX));
        }
    }

    private static List<String> withoutIds(String page) {
        return Arrays.stream(page.split("/")).filter(segment -> segment.chars().noneMatch(Character::isDigit)).toList();
    }
}
