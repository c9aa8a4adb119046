package io.github.sessnode.internal.codec;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.regex.Pattern;

/** Session ids: a tag that decides the slot, a dot, and 132 random bits. */
public final class Ids {
    private static final int TAG_LENGTH = 6;
    private static final int RANDOM_LENGTH = 22;
    private static final int SHOWN_LENGTH_MAX = 8;
    private static final Pattern KEY = Pattern.compile("(?i)(sessnode-(?:cluster|client|app)-)[a-z2-7]{32,}");
    private static final SecureRandom RANDOM = new SecureRandom();

    private Ids() {
    }

    public static String random() {
        String text = randomText();
        return text.substring(RANDOM_LENGTH) + '.' + text.substring(0, RANDOM_LENGTH);
    }

    public static String withTagOf(String id) {
        return tagOf(id) + randomText().substring(0, RANDOM_LENGTH);
    }

    /** Returns the tag and the dot, which a session keeps when it gets a new id. */
    public static String tagOf(String id) {
        if (!isWellFormed(id)) {
            throw new IllegalArgumentException("the id " + shorten(id) + " was not made by newId(), so no other id has its slot");
        }
        return id.substring(0, TAG_LENGTH + 1);
    }

    public static boolean isWellFormed(String id) {
        if (id == null || id.length() != TAG_LENGTH + 1 + RANDOM_LENGTH) {
            return false;
        }
        for (int i = 0; i < id.length(); i++) {
            char c = id.charAt(i);
            if (i == TAG_LENGTH ? c != '.' : !isBase64Url(c)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the id, unless it is null or empty. Nodes check its length. */
    public static String check(String id) {
        if (id == null || id.isEmpty()) {
            throw new IllegalArgumentException("the session id is null or empty");
        }
        return id;
    }

    /** Returns the slot of a session id or of a channel. */
    public static int slotOf(String id, int slots) {
        String tag = isWellFormed(id) ? id.substring(0, TAG_LENGTH) : id;
        return (int) Long.remainderUnsigned(XxHash.of(tag.getBytes(StandardCharsets.UTF_8)), slots);
    }

    /** Returns enough of an id to follow it in a log, but not to use it. */
    public static String shorten(String id) {
        return id == null ? "null" : printable(id.substring(0, Math.min(SHOWN_LENGTH_MAX, id.length() / 3))) + "...";
    }

    /** Makes text from outside fit for a log: it hides keys, and replaces control characters, which could forge a line. */
    public static String printable(String text) {
        StringBuilder out = new StringBuilder(text.length());
        hideKey(text).chars().forEach(c -> out.append(Character.isISOControl(c) ? '?' : (char) c));
        return out.toString();
    }

    /** Removes keys from a message, for a key that was typed into the wrong setting. */
    public static String hideKey(String message) {
        return KEY.matcher(message).replaceAll("$1... (a key, in the wrong setting)");
    }

    private static boolean isBase64Url(char c) {
        return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_';
    }

    private static String randomText() {
        byte[] bits = new byte[(TAG_LENGTH + RANDOM_LENGTH) * 6 / 8];
        RANDOM.nextBytes(bits);
        return Base64.getUrlEncoder().encodeToString(bits);
    }
}
