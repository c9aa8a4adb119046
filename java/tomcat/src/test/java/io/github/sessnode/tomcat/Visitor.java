package io.github.sessnode.tomcat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import jakarta.servlet.http.HttpSession;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** A browser with one session cookie, which chooses the server for each request. */
final class Visitor {
    static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** The value of the cookie, or null. */
    volatile String cookie;
    private final Site site;

    Visitor(Site site) {
        this.site = site;
    }

    /** Returns a visitor of a site who sends the same cookie. */
    Visitor at(Site other) {
        Visitor twin = new Visitor(other);
        twin.cookie = cookie;
        return twin;
    }

    String storedId() {
        return cookie.substring(0, 6) + "." + cookie.substring(6, 28);
    }

    /** Makes a request that changes the session, which it creates if there is none. */
    Visitor change(Server server, Consumer<HttpSession> change) {
        run(server, (request, response) -> {
            change.accept(request.getSession());
            return null;
        });
        return this;
    }

    /** Makes a request that reads the session, and returns the result as text. */
    String read(Server server, Function<HttpSession, Object> read) {
        return run(server, (request, response) ->
                request.getSession(false) == null ? "no session" : String.valueOf(read.apply(request.getSession(false))));
    }

    String get(Server server, String attribute) {
        return read(server, session -> session.getAttribute(attribute));
    }

    Visitor set(Server server, String attribute, Object value) {
        return change(server, session -> session.setAttribute(attribute, value));
    }

    /** Makes a request that must succeed, and returns the body. */
    String run(Server server, Site.Action action) {
        HttpResponse<String> response = start(server, action).join();
        assertEquals(200, response.statusCode(), response.body());
        return response.body();
    }

    CompletableFuture<HttpResponse<String>> start(Server server, Site.Action action) {
        return send(request(server, "/page" + Site.query(action)));
    }

    HttpRequest.Builder request(Server server, String path) {
        URI uri = URI.create("http://" + site.serverFor(server).address() + "/" + site.name + path);
        HttpRequest.Builder builder = HttpRequest.newBuilder(uri).timeout(Duration.ofMinutes(2));
        return cookie == null ? builder : builder.header("Cookie", "JSESSIONID=" + cookie);
    }

    /** Sends a request. The cookie is taken as soon as the headers arrive. */
    CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder request) {
        return send(request, () -> { });
    }

    CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder request, Runnable onHeaders) {
        return HTTP.sendAsync(request.build(), info -> {
            info.headers().allValues("Set-Cookie").stream().filter(header -> header.startsWith("JSESSIONID="))
                    .forEach(header -> cookie = header.startsWith("JSESSIONID=;") ? null : header.split("[=;]")[1]);
            onHeaders.run();
            return HttpResponse.BodyHandlers.ofString().apply(info);
        });
    }
}
