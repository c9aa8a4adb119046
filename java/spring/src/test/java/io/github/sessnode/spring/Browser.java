package io.github.sessnode.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;

/** Keeps one cookie, and follows no redirects. */
final class Browser {
    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** The cookie's name and value; null if there is none. */
    private volatile String cookie;

    Browser() {
    }

    Browser(String cookie) {
        this.cookie = cookie;
    }

    static String cookieFor(String id) {
        return "SESSION=" + Base64.getEncoder().encodeToString(id.getBytes(StandardCharsets.UTF_8));
    }

    Browser copy() {
        return new Browser(cookie);
    }

    String id() {
        return new String(Base64.getDecoder().decode(cookie.split("=", 2)[1]), StandardCharsets.UTF_8);
    }

    /** Returns the body of a response that must have status 200. */
    String page(Server server, String path) {
        HttpResponse<String> response = get(server, path).join();
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }

    int status(Server server, String path) {
        return get(server, path).join().statusCode();
    }

    Browser logIn(Server server, String user) {
        assertEquals(302, logIn(server, user, "secret").join().statusCode());
        return this;
    }

    CompletableFuture<HttpResponse<String>> logIn(Server server, String user, String password) {
        return post(server, "/login", "username=" + user + "&password=" + password);
    }

    CompletableFuture<HttpResponse<String>> post(Server server, String path, String form) {
        return send(HttpRequest.newBuilder(server.uri(path)).header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString(form)));
    }

    CompletableFuture<HttpResponse<String>> get(Server server, String path) {
        return send(HttpRequest.newBuilder(server.uri(path)));
    }

    CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder request) {
        if (cookie != null) {
            request.header("Cookie", cookie);
        }
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).thenApply(response -> {
            response.headers().allValues("Set-Cookie").forEach(set -> cookie = set.contains("Max-Age=0") ? null : set.split(";")[0]);
            return response;
        });
    }
}
