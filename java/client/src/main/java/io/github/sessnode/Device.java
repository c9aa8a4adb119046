package io.github.sessnode;

import java.time.Instant;

/**
 * One session of a user. It holds no secret, so a page may show all of it.
 *
 * @param handle names the session for {@link User#endDevice}; it cannot open the session, and it survives a new id
 * @param label the application's description, or the empty text
 * @param created the time of the login
 * @param lastUsed the time of the last use, which can be up to ten minutes early after a failover
 * @param current whether this is the session of {@link User#withCurrent}
 */
public record Device(String handle, String label, Instant created, Instant lastUsed, boolean current) {
}
