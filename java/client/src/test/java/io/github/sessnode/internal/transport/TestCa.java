package io.github.sessnode.internal.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A certificate authority: an operator's own, or the node authority of {@link #KEY}. */
final class TestCa {
    private static final byte[] SECRET = new byte[32];
    static final Key KEY = make(() -> Key.ofCluster(SECRET));

    private final byte[] name = Certificates.name(null, "test authority");
    private final KeyPair pair;
    private final X509Certificate root;

    private TestCa(KeyPair pair) throws GeneralSecurityException {
        this.pair = pair;
        byte[] isCa = Certificates.extension("551d13", Der.hex("30030101ff"));
        root = Certificates.sign(name, pair.getPrivate(), name, pair.getPublic(), daysAround(Instant.now()), isCa);
    }

    static TestCa own() {
        return make(() -> new TestCa(Ed25519.generate()));
    }

    static TestCa ofKey() {
        return make(() -> new TestCa(new KeyPair(KEY.nodeAuthority(), Ed25519.privateKey(Key.derive(SECRET, "node authority")))));
    }

    /** Signs a certificate that states a role both as a key's and as an own CA's certificates do. */
    Leaf issue(String role, String host, Instant now) {
        return make(() -> {
            KeyPair holder = Ed25519.generate();
            byte[] names = Der.sequence(Der.value(0x82, host.getBytes(US_ASCII)), Der.value(0x86, ("sessnode:" + role).getBytes(US_ASCII)));
            byte[] usages = Der.sequence(Der.oid("2b06010505070301"), Der.oid("2b06010505070302"));
            X509Certificate leaf = Certificates.sign(name, pair.getPrivate(), Certificates.name(role, "test"), holder.getPublic(),
                    daysAround(now), Certificates.extension("551d11", names), Certificates.extension("551d25", usages));
            return new Leaf(leaf, holder.getPrivate(), root);
        });
    }

    private static byte[] daysAround(Instant now) {
        return Der.sequence(Der.time(now.minus(Duration.ofDays(2))), Der.time(now.plus(Duration.ofDays(2))));
    }

    Leaf issue(String role) {
        return issue(role, Credentials.NODE_HOST, Instant.now());
    }

    record Leaf(X509Certificate certificate, PrivateKey key, X509Certificate root) {
        /** Returns a context as an application makes it, with the JDK's own managers. */
        SSLContext context() {
            return make(() -> {
                KeyStore store = KeyStore.getInstance("JKS");
                store.load(null, null);
                store.setKeyEntry("own", key, new char[0], new X509Certificate[] {certificate});
                store.setCertificateEntry("root", root);
                KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
                keys.init(store, new char[0]);
                TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
                trust.init(store);
                SSLContext context = SSLContext.getInstance("TLSv1.3");
                context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
                return context;
            });
        }

        /** Writes PEM files, and returns the flags of a node that uses them. */
        List<String> flags(Path directory) {
            return make(() -> List.of("-tls-cert", pem(directory, "CERTIFICATE", certificate.getEncoded()),
                    "-tls-key", pem(directory, "PRIVATE KEY", key.getEncoded()),
                    "-tls-ca", pem(directory, "CERTIFICATE", root.getEncoded())));
        }

        private static String pem(Path directory, String label, byte[] der) throws IOException {
            String text = "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(label, Base64.getMimeEncoder().encodeToString(der));
            return Files.writeString(Files.createTempFile(directory, "tls", ".pem"), text).toString();
        }
    }

    private static <T> T make(Maker<T> maker) {
        try {
            return maker.make();
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private interface Maker<T> {
        T make() throws GeneralSecurityException, IOException;
    }
}
