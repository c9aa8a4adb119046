package io.github.sessnode.tomcat;

import static io.github.sessnode.internal.web.PrincipalTypes.AUTHENTICATION;
import static io.github.sessnode.internal.web.PrincipalTypes.CONTEXT;

import io.github.sessnode.internal.codec.UserName;
import io.github.sessnode.internal.web.PrincipalTypes;
import io.github.sessnode.internal.web.Reflection;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Collection;
import java.util.UUID;

/** Reads a user's name from a value of the application. Only the application's class loader has Spring Security, if any does. */
final class UserNames {
    /** The name in a value that says that nobody is logged in. */
    static final UserName NOBODY = new UserName("", null);

    private static final String ANONYMOUS = "org.springframework.security.authentication.AnonymousAuthenticationToken";
    private static final String SWITCH = "org.springframework.security.web.authentication.switchuser.SwitchUserGrantedAuthority";

    private final PrincipalTypes types;
    private final boolean hasDigests; // Only a user from userAttribute can be stored as a digest.

    UserNames(Collection<String> listedClasses, boolean hasAttribute) {
        types = new PrincipalTypes(listedClasses);
        hasDigests = hasAttribute;
    }

    /** Returns the stored form of a name that a realm or the application gives, which may be null. */
    String storedForm(String name) {
        return hasDigests && name != null ? UserName.shown(name).stored() : name;
    }

    /** Returns the other form of a name from {@link #storedForm}, or null. */
    String aliasOf(byte[] stored) {
        return hasDigests ? UserName.shown(new String(stored, StandardCharsets.UTF_8)).alias() : null;
    }

    /**
     * Returns a name or {@link #NOBODY}. The {@code toString()} of an unknown class is no name, because it may change or show a password.
     *
     * @throws IllegalArgumentException if the value's class has no name that we can read
     */
    UserName of(Object value) {
        if (value == null) {
            return NOBODY;
        }
        if (value instanceof CharSequence || value instanceof Number || value instanceof UUID) {
            String text = value.toString();
            return text.isEmpty() ? NOBODY : UserName.shown(text);
        }
        if (value instanceof Principal principal) {
            return Reflection.isA(value, AUTHENTICATION) ? ofAuthentication(principal) : of(principal.getName());
        }
        if (Reflection.isA(value, CONTEXT)) {
            return of(Reflection.callAs(value, CONTEXT, "getAuthentication"));
        }
        throw new IllegalArgumentException("a " + value.getClass().getName()
                + " has no name; let that class implement java.security.Principal, or name an attribute with a string or a number");
    }

    /** A session belongs to the person who has logged in, also while SwitchUserFilter lets that person act as somebody else. */
    private UserName ofAuthentication(Principal token) {
        if (Reflection.callAs(token, AUTHENTICATION, "getAuthorities") instanceof Collection<?> authorities) {
            for (Object authority : authorities) {
                if (Reflection.isA(authority, SWITCH)) {
                    return of(Reflection.callAs(authority, SWITCH, "getSource"));
                }
            }
        }
        boolean isAuthenticated = (Boolean) Reflection.callAs(token, AUTHENTICATION, "isAuthenticated");
        if (!isAuthenticated || Reflection.isA(token, ANONYMOUS)) {
            return NOBODY;
        }
        String name = token.getName();
        return name == null || name.isEmpty() ? NOBODY : types.nameOf(token, name);
    }
}
