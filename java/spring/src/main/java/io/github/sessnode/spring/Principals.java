package io.github.sessnode.spring;

import io.github.sessnode.internal.attributes.Attributes;
import io.github.sessnode.internal.attributes.Changes;
import io.github.sessnode.internal.attributes.Snapshot;
import io.github.sessnode.internal.web.PrincipalTypes;
import io.github.sessnode.internal.web.Reflection;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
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
    private static final int BYTES_MAX = 256; // of a principal that nodes can look for
    private static final PrincipalNameIndexResolver<Session> RESOLVER = new PrincipalNameIndexResolver<>();
    private static final boolean CAN_SWITCH_USERS = ClassUtils.isPresent(
            "org.springframework.security.web.authentication.switchuser.SwitchUserGrantedAuthority", Principals.class.getClassLoader());

    private final PrincipalTypes types;
    private final Consumer<String> warn;

    Principals(List<String> listedClasses, Consumer<String> warn) {
        types = new PrincipalTypes("sessnode.user-name-classes", listedClasses);
        this.warn = warn;
    }

    static boolean isAffectedBy(Changes changes) {
        return SOURCES.stream().anyMatch(changes.values()::containsKey);
    }

    /** Returns the stored principal of a session, or null if it has no user or the snapshot cannot change the user. */
    byte[] of(Attributes attributes, Snapshot snapshot) {
        if (SOURCES.stream().noneMatch(snapshot::mayChange)) {
            return null;
        }
        Session session = new MapSession("");
        for (String source : SOURCES) {
            Object value = attributes.inspect(source);
            session.setAttribute(source, CAN_SWITCH_USERS ? Impersonations.original(value) : value);
        }
        String objection = session.getAttribute(NAME) == null ? objectionTo(session.getAttribute(CONTEXT)) : null;
        if (objection != null) {
            warn.accept("limits and logouts miss a session, because " + objection);
            return null;
        }
        String name = RESOLVER.resolveIndexValueFor(session);
        return name == null || name.isEmpty() ? null : indexed(name).getBytes(StandardCharsets.UTF_8);
    }

    private String objectionTo(Object context) {
        if (!Reflection.isA(context, PrincipalTypes.CONTEXT)) {
            return null;
        }
        return types.objectionTo(Reflection.callAs(context, PrincipalTypes.CONTEXT, "getAuthentication"));
    }

    /** Returns a user's name as the cluster has it. A name that is too long, such as some of X.509, is replaced by its hash. */
    static String indexed(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= BYTES_MAX && !name.startsWith("sha256:")) {
            return name;
        }
        try {
            return "sha256:" + HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM lacks SHA-256, which the Java platform requires", e);
        }
    }
}
