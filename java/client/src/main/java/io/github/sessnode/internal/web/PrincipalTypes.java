package io.github.sessnode.internal.web;

import io.github.sessnode.internal.codec.UserName;
import java.security.Principal;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * Decides by types how the name of an authentication of Spring Security is stored. For a principal that Spring does not know, the name is
 * its {@code toString()}, which may show a password's hash or a key. Only the digest of that text is stored, unless the class is listed.
 *
 * @param listed the classes whose {@code toString()} the operator has declared to show no secret
 */
public record PrincipalTypes(Collection<String> listed) {
    /** The name of Spring Security's interface, which only the application's class loader may have. */
    public static final String AUTHENTICATION = "org.springframework.security.core.Authentication";
    /** The name of the interface that holds an authentication. */
    public static final String CONTEXT = "org.springframework.security.core.context.SecurityContext";

    private static final String USUAL_TOKEN = "org.springframework.security.authentication.AbstractAuthenticationToken";
    private static final List<String> NAMED = List.of("org.springframework.security.core.userdetails.UserDetails",
            "org.springframework.security.core.AuthenticatedPrincipal", Principal.class.getName());
    private static final List<Class<?>> PLAIN = List.of(CharSequence.class, Number.class, UUID.class, Enum.class);

    /**
     * Returns the stored form of the name that an authentication has given. The authentication is null if the name has another source.
     *
     * @throws IllegalArgumentException if the name differs for each copy of the principal
     */
    public UserName nameOf(Object authentication, String name) {
        if (authentication == null || !declarerOf(authentication.getClass(), "getName").getName().equals(USUAL_TOKEN)) {
            return UserName.shown(name);
        }
        Object principal = Reflection.callAs(authentication, AUTHENTICATION, "getPrincipal");
        if (principal != authentication && Reflection.isA(principal, AUTHENTICATION)) {
            return nameOf(principal, name);
        }
        if (principal == null || isPlain(principal) || isAnyOf(principal, NAMED) || isAnyOf(principal, listed)) {
            return UserName.shown(name);
        }
        Class<?> type = principal.getClass();
        boolean isNamedByIdentity = declarerOf(type, "toString") == Object.class && declarerOf(type, "hashCode") == Object.class;
        if (isNamedByIdentity) {
            throw new IllegalArgumentException("a " + type.getName() + " has no name; let that class implement java.security.Principal");
        }
        return UserName.hidden(name);
    }

    private static boolean isPlain(Object value) {
        return PLAIN.stream().anyMatch(plain -> plain.isInstance(value));
    }

    private static boolean isAnyOf(Object value, Collection<String> typeNames) {
        return typeNames.stream().anyMatch(name -> Reflection.isA(value, name));
    }

    private static Class<?> declarerOf(Class<?> type, String method) {
        try {
            return type.getMethod(method).getDeclaringClass();
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(type.getName() + " lacks " + method, e);
        }
    }
}
