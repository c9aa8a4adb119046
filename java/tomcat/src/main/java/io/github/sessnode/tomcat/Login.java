package io.github.sessnode.tomcat;

import io.github.sessnode.internal.attributes.Attributes;
import io.github.sessnode.internal.attributes.Serializer;
import jakarta.servlet.http.Cookie;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.catalina.authenticator.SavedRequest;
import org.apache.catalina.realm.GenericPrincipal;

/** What Tomcat's authenticators keep in a session, stored in reserved attributes. Passwords are not among it. */
final class Login {
    private static final String PRINCIPAL_NAME = "sessnode:principal";
    private static final String PRINCIPAL = "sessnode:tomcat:principal";
    private static final String AUTH_TYPE = "sessnode:tomcat:auth-type";
    private static final String SAVED_REQUEST = "sessnode:tomcat:saved-request";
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

    /** An object and the bytes that it stands for. They are null for an object that cannot be serialized. */
    private record Decoded(byte[] bytes, Object value) {
    }

    Login(Store store, Attributes attributes) {
        this.store = store;
        this.attributes = attributes;
    }

    static Serializer serializer(ClassLoader loader, Predicate<String> classNames, String serialFilter) {
        return new Serializer(loader, IS_TOMCATS.or(classNames),
                serialFilter == null ? null : String.join(";", CLASSES) + ";" + serialFilter);
    }

    Principal principal() {
        Decoded decoded = decode(PRINCIPAL, principal, Principal.class);
        principal = decoded;
        return (Principal) decoded.value();
    }

    void setPrincipal(Principal value) {
        principal = new Decoded(encode(PRINCIPAL, withoutPassword(value)), value);
        setText(PRINCIPAL_NAME, value == null ? null : value.getName());
    }

    String authType() {
        return text(AUTH_TYPE);
    }

    void setAuthType(String value) {
        setText(AUTH_TYPE, value);
    }

    Object savedRequest() {
        Decoded decoded = decode(SAVED_REQUEST, savedRequest, SavedRequest.class);
        savedRequest = decoded;
        return decoded.value();
    }

    void setSavedRequest(Object value) {
        savedRequest = new Decoded(encode(SAVED_REQUEST, value), value);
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

    private Decoded decode(String name, Decoded known, Class<?> type) {
        byte[] bytes = attributes.getReserved(name);
        if (Arrays.equals(bytes, known.bytes())) {
            return known;
        }
        try {
            return new Decoded(bytes, bytes == null ? null : type.cast(store.loginSerializer.deserialize(bytes)));
        } catch (IOException | ClassCastException e) {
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

    /** The realms of Tomcat 9 put the password into the principal. Later versions have no such field. */
    private static Principal withoutPassword(Principal value) {
        if (value == null || value.getClass() != GenericPrincipal.class) {
            return value;
        }
        GenericPrincipal generic = (GenericPrincipal) value;
        for (var constructor : GenericPrincipal.class.getConstructors()) {
            if (constructor.getParameterCount() == 7 && constructor.getParameterTypes()[1] == String.class) {
                Map<String, Object> details = new HashMap<>();
                Collections.list(generic.getAttributeNames()).forEach(name -> details.put(name, generic.getAttribute(name)));
                Principal user = generic.getUserPrincipal() == generic ? null : generic.getUserPrincipal();
                try {
                    return (Principal) constructor.newInstance(generic.getName(), null, Arrays.asList(generic.getRoles()), user, null, null,
                            details);
                } catch (ReflectiveOperationException e) {
                    throw new IllegalStateException("the principal cannot be copied without its password", e);
                }
            }
        }
        return value;
    }
}
