package io.github.sessnode.internal.codec;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * A user's name as sessions store it, which is either its text or the digest of that text. Both forms stand for the same user. A name that
 * is too long or looks like a digest has only the second form, so that nobody can pose as another user's digest.
 *
 * @param stored the form that a login stores
 * @param alias the other form, or null if there is none
 */
public record UserName(String stored, String alias) {
    /** Nodes cannot look for a longer name. */
    public static final int BYTES_MAX = 256;

    private static final String DIGEST_PREFIX = "sha256:";

    /** Returns a name that lists, events and logs may show. */
    public static UserName shown(String text) {
        return canBeStored(text) ? new UserName(text, digestOf(text)) : hidden(text);
    }

    /** Returns a name that may hold a secret. */
    public static UserName hidden(String text) {
        return new UserName(digestOf(text), canBeStored(text) ? text : null);
    }

    /** Returns a value of the principal attribute, together with its digest if it has one. */
    public static List<String> formsOf(String principal) {
        return canBeStored(principal) ? List.of(principal, digestOf(principal)) : List.of(principal);
    }

    /** Reports whether a login stores the digest. */
    public boolean isHidden() {
        return stored.startsWith(DIGEST_PREFIX);
    }

    /** Reports whether a value of the principal attribute, which may be null, names this user. */
    public boolean matches(byte[] principal) {
        return Arrays.equals(principal, bytes()) || isAlias(principal);
    }

    /** Returns this name in the form that a session has for it already, because another value would be a new login. */
    public UserName keeping(byte[] principal) {
        return isAlias(principal) ? new UserName(alias, stored) : this;
    }

    /** Returns the value of the principal attribute. */
    public byte[] bytes() {
        return stored.getBytes(StandardCharsets.UTF_8);
    }

    /** Leaves out the alias, which may hold a secret. */
    @Override
    public String toString() {
        return stored;
    }

    private boolean isAlias(byte[] principal) {
        return alias != null && Arrays.equals(principal, alias.getBytes(StandardCharsets.UTF_8));
    }

    private static boolean canBeStored(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length <= BYTES_MAX && !text.startsWith(DIGEST_PREFIX);
    }

    private static String digestOf(String text) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return DIGEST_PREFIX + HexFormat.of().formatHex(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM lacks SHA-256, which the Java platform requires", e);
        }
    }
}
