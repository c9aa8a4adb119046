package io.github.sessnode.internal.transport;

import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.X509TrustManager;

/** Trusts the certificates of nodes that one of the node authorities has signed, whatever this machine's clock says. */
final class KeyTrust implements X509TrustManager {
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

    private final List<PublicKey> authorities;

    KeyTrust(List<PublicKey> authorities) {
        this.authorities = authorities;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        X509Certificate leaf = chain[0];
        if (authorities.stream().noneMatch(authority -> isSigned(leaf, authority))) {
            throw new CertificateException("the node has another cluster key");
        }
        // The same authority signs administrators. A comma inside a value is escaped.
        List<String> units = Arrays.stream(leaf.getSubjectX500Principal().getName().split("(?<!\\\\),"))
                .filter(part -> part.startsWith("OU=")).toList();
        List<String> usages = leaf.getExtendedKeyUsage();
        if (!units.equals(List.of("OU=node")) || usages == null || !usages.contains(SERVER_AUTH)) {
            throw new CertificateException("the peer's certificate does not have the role node");
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("a client accepts no connections");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }

    private static boolean isSigned(X509Certificate certificate, PublicKey authority) {
        try {
            certificate.verify(authority);
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
