package io.github.sessnode.internal.transport;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;

/** Makes X.509 certificates (RFC 5280), and reads their alternative names. */
final class Certificates {
    static final int DNS_NAME = 2;
    static final int URI_NAME = 6;
    /** A certificate is valid at all times, so that no clock matters. Its holder has the key, and could sign a new one anyway. */
    private static final byte[] ALWAYS = Der.sequence(Der.time(Instant.parse("1950-01-01T00:00:00Z")),
            Der.time(Instant.parse("9999-12-31T23:59:59Z")));
    private static final String APPLICATION_URI = "sessnode:client/";

    private Certificates() {
    }

    /** Returns the chain that a holder of the key presents: a new certificate and, with an application key, that of its authority. */
    static X509Certificate[] clientChain(Key key, PublicKey holder) throws GeneralSecurityException {
        byte[] digitalSignature = extension("551d0f", Der.hex("03020780"));
        byte[] clientAuth = extension("551d25", Der.sequence(Der.oid("2b06010505070302")));
        byte[] subject = name("client", "java");
        X509Certificate authority = key.authority();
        if (authority == null) {
            byte[] issuer = name(null, "sessnode client authority");
            return new X509Certificate[] {sign(issuer, key.signer(), subject, holder, ALWAYS, digitalSignature, clientAuth)};
        }
        byte[] sameUri = Der.sequence(Der.oid("551d11"), authority.getExtensionValue("2.5.29.17"));
        byte[] issuer = authority.getSubjectX500Principal().getEncoded();
        X509Certificate leaf = sign(issuer, key.signer(), subject, holder, ALWAYS, digitalSignature, clientAuth, sameUri);
        return new X509Certificate[] {leaf, authority};
    }

    static X509Certificate sign(byte[] issuer, PrivateKey signer, byte[] subject, PublicKey holder, byte[] validity, byte[]... extensions)
            throws GeneralSecurityException {
        byte[] version3 = Der.hex("a003020102");
        byte[] serial = Der.value(0x02, new BigInteger(120, new SecureRandom()).toByteArray());
        byte[] signed = Der.sequence(version3, serial, Ed25519.ALGORITHM, issuer, validity, subject, holder.getEncoded(),
                Der.value(0xa3, Der.sequence(extensions)));
        byte[] whole = Der.sequence(signed, Ed25519.ALGORITHM, Der.bits(Ed25519.sign(signer, signed)));
        return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(whole));
    }

    /** Encodes a name as Go does, because nodes compare the bytes of an issuer. The organizational unit may be null. */
    static byte[] name(String unit, String commonName) {
        byte[] common = Der.value(0x31, Der.sequence(Der.oid("550403"), Der.printable(commonName)));
        return Der.sequence(unit == null ? new byte[0] : Der.value(0x31, Der.sequence(Der.oid("55040b"), Der.printable(unit))), common);
    }

    static byte[] extension(String oidHex, byte[] value) {
        return Der.sequence(Der.oid(oidHex), Der.octets(value));
    }

    static List<String> alternativeNames(X509Certificate certificate, int type) throws CertificateException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        return names == null ? List.of() : names.stream().filter(name -> name.get(0).equals(type)).map(n -> (String) n.get(1)).toList();
    }

    static String applicationOf(X509Certificate authority) throws CertificateException {
        List<String> uris = alternativeNames(authority, URI_NAME);
        if (uris.size() != 1 || !uris.get(0).startsWith(APPLICATION_URI)) {
            throw new CertificateException("the certificate names no application");
        }
        return URI.create(uris.get(0)).getSchemeSpecificPart().substring("client/".length());
    }
}
