package io.github.sessnode.redistests;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URL;
import java.nio.charset.StandardCharsets;

/** A browser with one cookie. */
final class Visitor {
    static final String FAILED = "status 500";

    private volatile String cookie;

    /** Returns a browser that keeps the present cookie when this one gets another. */
    Visitor copy() {
        Visitor copy = new Visitor();
        copy.cookie = cookie;
        return copy;
    }

    /** Returns the body of the response. Its status must be 200. */
    String get(Server server, String path) {
        String reply = attempt(server, path);
        if (reply.startsWith("status ")) {
            throw new AssertionError(path + ": " + reply);
        }
        return reply;
    }

    /** Returns the body of the response, or its status if that is not 200. */
    String attempt(Server server, String path) {
        try {
            HttpURLConnection http = (HttpURLConnection) new URL("http", "127.0.0.1", server.port(), path).openConnection(Proxy.NO_PROXY);
            http.setReadTimeout(120_000);
            if (cookie != null) {
                http.setRequestProperty("Cookie", cookie);
            }
            if (http.getResponseCode() != 200) {
                String status = "status " + http.getResponseCode();
                http.disconnect();
                return status;
            }
            String set = http.getHeaderField("Set-Cookie"); // the last one
            if (set != null) {
                cookie = set.split(";")[0];
            }
            try (var body = http.getInputStream()) {
                return new String(body.readAllBytes(), StandardCharsets.UTF_8);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
