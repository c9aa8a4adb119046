package io.github.sessnode.tomcat;

import jakarta.servlet.SessionTrackingMode;
import jakarta.servlet.http.Cookie;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.apache.catalina.connector.Request;
import org.apache.catalina.core.ApplicationSessionCookieConfig;

/**
 * Encrypts a saved request with AES-GCM, under a key that the cluster never sees. The browser keeps the key in a cookie until the login
 * is complete, so any server can decrypt the request. The server that made a key can derive it again, for a client without that cookie.
 */
final class LoginSeal {
    static final String COOKIE = "SESSNODE_LOGIN";

    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final int SECRET_BYTES = 32;
    private static final String KEY_FORM = "[A-Za-z0-9_-]{43}"; // 32 bytes in base64url
    private static final Base64.Encoder ENCODER = Base64.getUrlEncoder().withoutPadding();

    private final SecureRandom random = new SecureRandom();
    private final byte[] secret = new byte[SECRET_BYTES];

    LoginSeal() {
        random.nextBytes(secret);
    }

    /** Removes the cookie from the browser. The request may be null. */
    static void removeCookie(Request request) {
        if (!keysOf(request).isEmpty()) {
            setCookie(request, "", 0);
        }
    }

    /** Returns the nonce and the encrypted bytes as text. A browser that has a key keeps it, because its requests may run in parallel. */
    String close(byte[] plain, Request request) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        try {
            List<byte[]> keys = keysOf(request);
            byte[] key = keys.isEmpty() ? derive(nonce) : keys.get(0);
            if (keys.isEmpty() && request != null) {
                setCookie(request, ENCODER.encodeToString(key), -1);
            }
            return ENCODER.encodeToString(nonce) + ENCODER.encodeToString(cipher(Cipher.ENCRYPT_MODE, key, nonce).doFinal(plain));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM cannot encrypt the saved request with AES-GCM", e);
        }
    }

    /** Returns the bytes that {@link #close} was given, or null if neither the request nor this server has the key. */
    byte[] open(String sealed, Request request) {
        if (!sealed.matches("[A-Za-z0-9_-]{38,}") || sealed.length() % 4 == 1) {
            return null; // a client has sent a header of this name to an earlier release, which stored it
        }
        byte[] bytes = Base64.getUrlDecoder().decode(sealed);
        byte[] nonce = Arrays.copyOf(bytes, NONCE_BYTES);
        try {
            List<byte[]> keys = keysOf(request);
            keys.add(derive(nonce));
            for (byte[] key : keys) {
                try {
                    return cipher(Cipher.DECRYPT_MODE, key, nonce).doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES);
                } catch (AEADBadTagException otherKey) {
                    continue;
                }
            }
            return null;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM cannot decrypt the saved request with AES-GCM", e);
        }
    }

    private byte[] derive(byte[] nonce) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(secret, "HmacSHA256"));
        return mac.doFinal(nonce);
    }

    private static Cipher cipher(int mode, byte[] key, byte[] nonce) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(TAG_BITS, nonce));
        return cipher;
    }

    /** Returns the keys in a request's cookies. There are several if contexts with nested paths have each set one. */
    private static List<byte[]> keysOf(Request request) {
        List<byte[]> keys = new ArrayList<>();
        for (Cookie cookie : request == null || request.getCookies() == null ? new Cookie[0] : request.getCookies()) {
            if (cookie.getName().equals(COOKIE) && cookie.getValue() != null && cookie.getValue().matches(KEY_FORM)) {
                keys.add(Base64.getUrlDecoder().decode(cookie.getValue()));
            }
        }
        return keys;
    }

    /** Sets the cookie with the scope of the session cookie, unless the application uses no cookies. */
    private static void setCookie(Request request, String value, int maxAgeSeconds) {
        if (!request.getContext().getServletContext().getEffectiveSessionTrackingModes().contains(SessionTrackingMode.COOKIE)) {
            return;
        }
        Cookie model = ApplicationSessionCookieConfig.createSessionCookie(request.getContext(), "", request.isSecure());
        Cookie cookie = new Cookie(COOKIE, value);
        if (model.getDomain() != null) {
            cookie.setDomain(model.getDomain());
        }
        cookie.setPath(model.getPath());
        cookie.setSecure(model.getSecure());
        cookie.setHttpOnly(true);
        cookie.setMaxAge(maxAgeSeconds);
        request.getResponse().addCookie(cookie);
    }
}
