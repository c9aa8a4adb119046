package io.github.sessnode.internal.web;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * Decides by types whether an authentication of Spring Security has a name. For a principal that Spring does not know, the name is its
 * {@code toString()}, which may show a password's hash, and may differ between two logins. That text counts only if the class is an id.
 *
 * @param setting the name of the setting that lists further classes
 * @param listed the classes whose {@code toString()} the operator has declared to be a name
 */
public record PrincipalTypes(String setting, Collection<String> listed) {
    /** The name of Spring Security's interface, which only the application's class loader may have. */
    public static final String AUTHENTICATION = "org.springframework.security.core.Authentication";
    /** The name of the interface that holds an authentication. */
    public static final String CONTEXT = "org.springframework.security.core.context.SecurityContext";

    private static final String USUAL_TOKEN = "org.springframework.security.authentication.AbstractAuthenticationToken";
    private static final List<String> NAMED = List.of("org.springframework.security.core.userdetails.UserDetails",
            "org.springframework.security.core.AuthenticatedPrincipal", Principal.class.getName());
    private static final List<Class<?>> PLAIN = List.of(CharSequence.class, Number.class, UUID.class, Enum.class);

    /** Returns why an authentication's name must not be used, together with the remedy, or null if it may be used. */
    public String objectionTo(Object authentication) {
        if (authentication == null || !declarerOf(authentication.getClass(), "getName").getName().equals(USUAL_TOKEN)) {
            return null;
        }
        Object principal = Reflection.callAs(authentication, AUTHENTICATION, "getPrincipal");
        if (principal == null || isPlain(principal.getClass())) {
            return null;
        }
        if (principal != authentication && Reflection.isA(principal, AUTHENTICATION)) {
            return objectionTo(principal);
        }
        if (isAnyOf(principal, NAMED) || isAnyOf(principal, listed) || isId(principal.getClass())) {
            return null;
        }
        return "a " + principal.getClass().getName() + " has no name; let that class implement java.security.Principal, or list it in "
                + setting + " if its toString() is constant and shows no secret";
    }

    /** An id wraps exactly one plain value, as {@code record UserId(long value)} does. */
    private static boolean isId(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> part = type; part != null; part = part.getSuperclass()) {
            fields.addAll(Arrays.asList(part.getDeclaredFields()));
        }
        fields.removeIf(field -> Modifier.isStatic(field.getModifiers()));
        return fields.size() == 1 && isPlain(fields.get(0).getType()) && declarerOf(type, "toString") != Object.class;
    }

    private static boolean isPlain(Class<?> type) {
        return type.isPrimitive() || PLAIN.stream().anyMatch(plain -> plain.isAssignableFrom(type));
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
