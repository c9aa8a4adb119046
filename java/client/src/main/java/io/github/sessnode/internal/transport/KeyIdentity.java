package io.github.sessnode.internal.transport;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/** Presents a certificate made from a key. */
final class KeyIdentity extends X509ExtendedKeyManager {
    private final Key key;
    private final KeyPair own;

    KeyIdentity(Key key) throws GeneralSecurityException {
        this.key = key;
        this.own = Ed25519.generate();
    }

    @Override
    public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return Arrays.asList(keyTypes).contains("EdDSA") ? "sessnode" : null;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        try {
            return Certificates.clientChain(key, own.getPublic());
        } catch (GeneralSecurityException e) {
            throw Ed25519.unsupported(e);
        }
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return own.getPrivate();
    }

    // The other methods are for sockets and servers.

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return null;
    }

    @Override
    public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return null;
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return null;
    }

    @Override
    public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return null;
    }
}
