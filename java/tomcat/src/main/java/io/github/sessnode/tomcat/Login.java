package io.github.sessnode.tomcat;

import io.github.sessnode.Attribute;
import io.github.sessnode.Commit;
import io.github.sessnode.ConflictException;
import io.github.sessnode.SessionEndedException;
import io.github.sessnode.SessionVersion;
import io.github.sessnode.SessnodeClient;
import io.github.sessnode.SessnodeException;
import io.github.sessnode.internal.attributes.Attributes;
import io.github.sessnode.internal.attributes.ClassLog;
import io.github.sessnode.internal.attributes.Serializer;
import jakarta.servlet.http.Cookie;
import java.io.IOException;
import java.io.InvalidObjectException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.catalina.authenticator.SavedRequest;
import org.apache.catalina.realm.GenericPrincipal;

/** Stores what Tomcat's authenticators keep in a session. {@link Principals} and {@link SavedRequests} keep passwords out of it. */
final class Login {
    /** A serialized GenericPrincipal without a password, or an object of one of the principalClasses. */
    static final String PRINCIPAL = "sessnode:tomcat:principal";
    private static final String AUTH_TYPE = "sessnode:tomcat:auth-type";
    private static final String SAVED_REQUEST = "sessnode:tomcat:saved-request";
    /** The stored id under which the login form was sent. */
    private static final String EXPECTED_ID = "sessnode:tomcat:expected-id";

    /** The classes of Tomcat's principal and saved request, which the application's filters need not name. */
    private static final List<String> CLASSES = List.of(GenericPrincipal.class.getName(),
            GenericPrincipal.class.getName() + "$SerializablePrincipal", SavedRequest.class.getName(), Cookie.class.getName(),
            "org.apache.tomcat.util.buf.ByteChunk", "org.apache.tomcat.util.buf.AbstractChunk", "java.lang.Object", "java.lang.String",
            "java.lang.String$CaseInsensitiveComparator", "java.lang.Number", "java.lang.Integer", "java.util.ArrayList",
            "java.util.HashMap", "java.util.TreeMap", "java.util.Map$Entry", "java.util.Locale", "java.util.Collections$UnmodifiableMap");
    private static final Predicate<String> IS_TOMCATS = Pattern.compile(
            CLASSES.stream().map(Pattern::quote).collect(Collectors.joining("|")) + "|\\[B|\\[Ljava\\.lang\\.String;").asMatchPredicate();

    private final Store store;
    private final Attributes attributes;
    private volatile Decoded principal = new Decoded(null, null);
    private volatile Decoded savedRequest = new Decoded(null, null);
    /** The stored principal if an earlier release has written it with its password, and otherwise null. */
    private volatile Decoded withPassword;

    /** An object and the bytes that it stands for. They are null for an object that cannot be serialized. */
    private record Decoded(byte[] bytes, Object value) {
    }

    Login(Store store, Attributes attributes) {
        this.store = store;
        this.attributes = attributes;
    }

    static Serializer serializer(ClassLoader loader, Predicate<String> classNames, String serialFilter, ClassLog classLog) {
        return new Serializer(loader, IS_TOMCATS.or(classNames),
                serialFilter == null ? null : String.join(";", CLASSES) + ";" + serialFilter, classLog);
    }

    Principal principal() {
        Decoded known = principal;
        Decoded decoded = decode(PRINCIPAL, known, Principal.class);
        if (decoded != known) {
            withPassword = store.principals.hasPassword((Principal) decoded.value()) ? decoded : null;
        }
        principal = decoded;
        return (Principal) decoded.value();
    }

    void setPrincipal(Principal value) {
        principal = new Decoded(encode(PRINCIPAL, value == null ? null : store.principals.storable(value)), value);
        setText(SessnodeClient.PRINCIPAL, value == null ? null : store.settings.userNames.storedForm(value.getName()));
    }

    /**
     * Replaces a principal that an earlier release has stored with its password. This is a commit of its own with a condition, because
     * a plain write could undo a parallel {@code logout()}.
     */
    void removeStoredPassword(String storedId) {
        Decoded found = withPassword;
        if (found == null) {
            return;
        }
        store.warnOnce("a session has a user's password, which an earlier release has stored; it is now removed, but stays in older "
                + "exports and archives, so ask the users to change their passwords", null);
        try {
            SessionVersion newest = store.client.peek(storedId);
            Attribute stored = newest.attribute(PRINCIPAL);
            if (stored != null && Arrays.equals(stored.value(), found.bytes())) {
                byte[] clean = store.loginSerializer.serialize(store.principals.storable((Principal) found.value()));
                store.client.commit(Commit.update(storedId).set(PRINCIPAL, clean).ifStamp(newest.stamp()));
            }
            withPassword = null;
        } catch (ConflictException | SessionEndedException e) {
            return; // a parallel request came first, and the next commit tries again
        } catch (IOException | SessnodeException e) {
            store.warnOnce("a password that an earlier release has stored is not removed yet", e);
        }
    }

    String authType() {
        return text(AUTH_TYPE);
    }

    void setAuthType(String value) {
        setText(AUTH_TYPE, value);
    }

    SavedRequest savedRequest() {
        Decoded decoded = decode(SAVED_REQUEST, savedRequest, SavedRequest.class, String[].class);
        savedRequest = decoded;
        return decoded.value() == null ? null : store.savedRequests.restore(decoded.value(), CurrentRequest.request());
    }

    void setSavedRequest(SavedRequest value) {
        Object storable = value == null ? null : store.savedRequests.storable(value, CurrentRequest.request());
        savedRequest = new Decoded(encode(SAVED_REQUEST, storable), storable);
        if (value == null) {
            LoginSeal.removeCookie(CurrentRequest.request());
        }
    }

    /** Returns the id under which the login form was sent, with this server's route: Tomcat compares it with the request's. */
    String expectedId() {
        String id = text(EXPECTED_ID);
        return id == null ? null : store.ids.cookie(id);
    }

    void setExpectedId(String cookieId) {
        setText(EXPECTED_ID, CookieIds.stored(cookieId));
    }

    private String text(String name) {
        byte[] bytes = attributes.getReserved(name);
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }

    private void setText(String name, String value) {
        attributes.setReserved(name, value == null ? null : value.getBytes(StandardCharsets.UTF_8));
    }

    private Decoded decode(String name, Decoded known, Class<?>... types) {
        byte[] bytes = attributes.getReserved(name);
        if (Arrays.equals(bytes, known.bytes())) {
            return known;
        }
        try {
            Object value = bytes == null ? null : store.loginSerializer.deserialize(bytes);
            if (value != null && Arrays.stream(types).noneMatch(type -> type.isInstance(value))) {
                throw new InvalidObjectException("it is a " + value.getClass().getName());
            }
            return new Decoded(bytes, value);
        } catch (IOException e) {
            store.warnOnce(name + " cannot be deserialized, so the user must log in again", e);
            return new Decoded(bytes, null);
        }
    }

    private byte[] encode(String name, Object value) {
        byte[] bytes = null;
        try {
            bytes = value == null ? null : store.loginSerializer.serialize(value);
        } catch (IOException e) {
            store.warnOnce(name + " cannot be serialized, so the login holds only on this server", e);
        }
        attributes.setReserved(name, bytes);
        return bytes;
    }
}
