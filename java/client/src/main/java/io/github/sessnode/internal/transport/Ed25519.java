package io.github.sessnode.internal.transport;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.EdECPrivateKeySpec;
import java.security.spec.NamedParameterSpec;
import java.security.spec.X509EncodedKeySpec;

/** Converts between the raw Ed25519 keys of the protocol and those of the JDK. */
final class Ed25519 {
    /** The AlgorithmIdentifier of RFC 8410. */
    static final byte[] ALGORITHM = Der.sequence(Der.oid("2b6570"));
    private static final String NAME = "Ed25519";

    private Ed25519() {
    }

    static KeyPair generate() throws GeneralSecurityException {
        return KeyPairGenerator.getInstance(NAME).generateKeyPair();
    }

    static PrivateKey privateKey(byte[] seed) throws GeneralSecurityException {
        return KeyFactory.getInstance(NAME).generatePrivate(new EdECPrivateKeySpec(NamedParameterSpec.ED25519, seed));
    }

    static PublicKey publicKey(byte[] raw) throws GeneralSecurityException {
        return KeyFactory.getInstance(NAME).generatePublic(new X509EncodedKeySpec(Der.sequence(ALGORITHM, Der.bits(raw))));
    }

    /** The JDK computes a public key only while it generates a pair, so the seed takes the place of its random bytes. */
    static PublicKey publicKeyOfSeed(byte[] seed) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(NAME, "SunEC");
        generator.initialize(NamedParameterSpec.ED25519, new SecureRandom() {
            private static final long serialVersionUID = 1;

            @Override
            public void nextBytes(byte[] bytes) {
                System.arraycopy(seed, 0, bytes, 0, bytes.length);
            }
        });
        return generator.generateKeyPair().getPublic();
    }

    static byte[] sign(PrivateKey key, byte[] message) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(NAME);
        signature.initSign(key);
        signature.update(message);
        return signature.sign();
    }

    static IllegalStateException unsupported(GeneralSecurityException cause) {
        return new IllegalStateException("this Java runtime lacks TLS 1.3 with Ed25519; add the module jdk.crypto.ec", cause);
    }
}
