package io.github.sessnode.spring;

import io.github.sessnode.internal.attributes.Attributes;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;

/** Derives the attribute by which nodes list a user's sessions from the attributes in which Spring keeps the user. */
final class Principals {
    private static final String SECURITY_CONTEXT = "SPRING_SECURITY_CONTEXT";
    private static final int BYTES_MAX = 256; // of a principal that nodes can look for
    private static final PrincipalNameIndexResolver<Session> RESOLVER = new PrincipalNameIndexResolver<>();

    private Principals() {
    }

    static boolean isAffectedBy(Attributes.Changes changes) {
        return changes.values().containsKey(SECURITY_CONTEXT)
                || changes.values().containsKey(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME);
    }

    /** Returns the stored principal of a session, or null if it has no user. */
    static byte[] of(Session session) {
        String name = RESOLVER.resolveIndexValueFor(session);
        return name == null || name.isEmpty() ? null : indexed(name).getBytes(StandardCharsets.UTF_8);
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
