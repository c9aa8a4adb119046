package io.github.sessnode.spring;

import io.github.sessnode.SessionVersion;
import io.github.sessnode.internal.attributes.Attributes;
import io.github.sessnode.internal.attributes.Changes;
import io.github.sessnode.internal.attributes.Snapshot;
import io.github.sessnode.internal.codec.UserName;
import io.github.sessnode.internal.web.PrincipalTypes;
import io.github.sessnode.internal.web.Reflection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;
import org.springframework.util.ClassUtils;

/**
 * Derives the attribute by which nodes list a user's sessions from the attributes in which Spring keeps the user. A session belongs to the
 * person who has logged in, also while that person acts as somebody else.
 */
final class Principals {
    private static final String CONTEXT = "SPRING_SECURITY_CONTEXT";
    private static final String NAME = FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;
    static final List<String> SOURCES = List.of(CONTEXT, NAME);
    private static final PrincipalNameIndexResolver<Session> RESOLVER = new PrincipalNameIndexResolver<>();
    private static final boolean CAN_SWITCH_USERS = ClassUtils.isPresent(
            "org.springframework.security.web.authentication.switchuser.SwitchUserGrantedAuthority", Principals.class.getClassLoader());

    private final PrincipalTypes types;
    private final Consumer<String> warn;

    Principals(List<String> listedClasses, Consumer<String> warn) {
        types = new PrincipalTypes(listedClasses);
        this.warn = warn;
    }

    static boolean isAffectedBy(Changes changes) {
        return SOURCES.stream().anyMatch(changes.values()::containsKey);
    }

    /** Returns a session's user, or null if it has none or the snapshot cannot change the user. */
    UserName of(Attributes attributes, Snapshot snapshot) {
        return SOURCES.stream().anyMatch(snapshot::mayChange) ? of(attributes) : null;
    }

    /** Returns the user that a stored session's attributes name, or null. The supplier gives empty attributes to read them into. */
    UserName of(SessionVersion version, Supplier<Attributes> empty) {
        if (SOURCES.stream().allMatch(source -> version.attribute(source) == null)) {
            return null;
        }
        Attributes attributes = empty.get();
        attributes.loaded(version);
        try {
            return of(attributes);
        } catch (RuntimeException | LinkageError e) { // Its message is the application's, and may show the principal.
            reportMissed("reading its user has failed with " + e.getClass().getName());
            return null;
        }
    }

    void reportMissed(String cause) {
        warn.accept("limits and logouts miss a session, because " + cause);
    }

    private UserName of(Attributes attributes) {
        Session session = new MapSession("");
        for (String source : SOURCES) {
            Object value = attributes.inspect(source);
            session.setAttribute(source, CAN_SWITCH_USERS ? Impersonations.original(value) : value);
        }
        String name = RESOLVER.resolveIndexValueFor(session);
        if (name == null || name.isEmpty()) {
            return null;
        }
        Object context = session.getAttribute(CONTEXT);
        boolean isFromContext = session.getAttribute(NAME) == null && Reflection.isA(context, PrincipalTypes.CONTEXT);
        try {
            return types.nameOf(isFromContext ? Reflection.callAs(context, PrincipalTypes.CONTEXT, "getAuthentication") : null, name);
        } catch (IllegalArgumentException nameless) {
            reportMissed(nameless.getMessage());
            return null;
        }
    }
}
