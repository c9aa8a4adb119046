package io.github.sessnode.spring;

import java.util.Collection;
import java.util.List;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.web.authentication.switchuser.SwitchUserGrantedAuthority;

/** Finds the person behind Spring Security's SwitchUserFilter. This class can be loaded only if the application has that filter's jar. */
final class Impersonations {
    private Impersonations() {
    }

    /** Returns the security context from before a switch of users, and any other value as it is. */
    static Object original(Object value) {
        if (value instanceof SecurityContext context && context.getAuthentication() != null) {
            for (GrantedAuthority authority : authoritiesOf(context)) {
                if (authority instanceof SwitchUserGrantedAuthority switched) {
                    return original(new SecurityContextImpl(switched.getSource()));
                }
            }
        }
        return value;
    }

    /** Some applications' own tokens return null, although the interface forbids it. */
    private static Collection<? extends GrantedAuthority> authoritiesOf(SecurityContext context) {
        Collection<? extends GrantedAuthority> authorities = context.getAuthentication().getAuthorities();
        return authorities == null ? List.of() : authorities;
    }
}
