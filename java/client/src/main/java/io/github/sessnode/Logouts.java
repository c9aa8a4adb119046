package io.github.sessnode;

import io.github.sessnode.internal.events.Listing;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Ends sessions that may get new ids meanwhile, by listing them again until none is left. */
final class Logouts {
    private static final int ROUNDS_MAX = 12;
    /** Slots are listed one after another, so a single listing misses a session that a Go application moves to an earlier slot. */
    private static final int EMPTY_LISTINGS_MIN = 2;
    private static final int ATTEMPTS_MAX = 3;

    private Logouts() {
    }

    /** Logs a user out on nodes that lack the user command, and returns the number of sessions that it has ended. */
    static int ofUser(SessnodeClient client, Supplier<Listing> list) {
        int ended = 0;
        int emptyInARow = 0;
        boolean isPartial = false;
        for (int round = 0; round < ROUNDS_MAX; round++) {
            Listing listing = list.get();
            isPartial |= listing.isPartial();
            emptyInARow = listing.sessions().isEmpty() && listing.copies().isEmpty() ? emptyInARow + 1 : 0;
            if (emptyInARow == EMPTY_LISTINGS_MIN) {
                if (isPartial) {
                    throw partial(ended);
                }
                return ended;
            }
            listing.copies().forEach(id -> client.commit(Commit.destroy(id)));
            for (String id : listing.sessions()) {
                ended += destroy(client, id) ? 1 : 0;
            }
        }
        throw incomplete(ended, "the user still logs in or gets new session ids; try again");
    }

    /** Ends the listed sessions that have the marker, which may be null. */
    static void ofRenewed(SessnodeClient client, Attribute marker, Supplier<List<String>> list) {
        Set<String> unrelated = new HashSet<>();
        for (int round = 0; marker != null; round++) {
            List<String> ids = list.get().stream().filter(id -> !unrelated.contains(id)).toList();
            if (ids.isEmpty()) {
                return;
            }
            if (round == ROUNDS_MAX) {
                throw new UnavailableException("the session gets new ids faster than it can be logged out; try again", true, null);
            }
            for (String id : ids) {
                try {
                    Attribute other = client.peek(id).attribute(marker.name());
                    if (other != null && Arrays.equals(other.value(), marker.value())) {
                        client.commit(Commit.destroy(id));
                    } else {
                        unrelated.add(id);
                    }
                } catch (SessionEndedException e) {
                    continue; // if it has a new id, the next listing has that
                }
            }
        }
    }

    /** Reports whether this call is known to have ended the session. A plain destroy cannot tell, because it always succeeds. */
    private static boolean destroy(SessnodeClient client, String id) {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            try {
                client.commit(Commit.destroy(id).ifStamp(client.peek(id).stamp()));
                return true;
            } catch (ConflictException changed) {
                continue;
            } catch (SessionEndedException e) {
                return false; // if it has a new id, the next listing has that
            }
        }
        client.commit(Commit.destroy(id)); // parallel commits must not hold up a logout
        return false;
    }

    static UnavailableException partial(int ended) {
        return incomplete(ended, "a cluster member is unreachable and may hold more; try again when 'sessnode status' shows none missing");
    }

    static UnavailableException incomplete(int ended, String why) {
        return new UnavailableException("the logout has ended " + ended + " sessions, but " + why, true, null);
    }
}
