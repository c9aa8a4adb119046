package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;

import io.github.sessnode.testing.Await;
import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Takes one session through random calls, from its creation to its end, and records every result and callback. The calls depend only on
 * the seed. Comments name the differences that they stay clear of, by their numbers in docs/guide/java-objects.md.
 */
final class RandomVisit {
    private static final List<String> NAMES = List.of("cart", "role", "sessnode:principal");
    private static final int ROUNDS = 6;
    private static final int CALLS_PER_ROUND = 24;

    private final Site site;
    private final Visitor visitor;
    private final Random random;
    private final List<String> transcript = new ArrayList<>();
    private final Map<Server, HttpSession> kept = new HashMap<>();
    private int callbacksSeen;

    /** A request, and the objects that it has got or set. */
    private record Actor(String name, Server server, OpenRequest request, Map<String, Object> objects) {
    }

    private record Call(String text, Function<HttpSession, Object> body) {
        static Call of(String text, Consumer<HttpSession> body) {
            return new Call(text, session -> {
                body.accept(session);
                return "done";
            });
        }

        String on(HttpSession session) {
            try {
                return text + ": " + body.apply(session);
            } catch (IllegalStateException | IllegalArgumentException e) {
                return text + ": " + e.getClass().getSimpleName();
            }
        }
    }

    RandomVisit(Site site, long seed) {
        this.site = site;
        visitor = site.visitor();
        random = new Random(new Random(seed).nextLong()); // The first draws of neighbouring seeds are alike.
    }

    List<String> run() {
        record("new: " + visitor.run(anyServer(), (request, response) -> request.getSession().isNew()));
        String created = visitor.read(anyServer(), HttpSession::getCreationTime);
        keep(A);
        keep(B);
        for (int round = 0; round < ROUNDS; round++) {
            interleave();
            if (random.nextInt(4) == 0) {
                changeId();
            }
            if (random.nextBoolean()) { // Without this request, the copies stay as stale as the round has left them.
                record("contents: " + visitor.read(anyServer(), RandomVisit::contents));
            }
        }
        record("same creation time: " + created.equals(visitor.read(anyServer(), HttpSession::getCreationTime)));
        end();
        return transcript;
    }

    /** Runs up to three requests side by side with the kept sessions. Each attribute is used on one server meanwhile (difference 1). */
    private void interleave() {
        Server main = anyServer();
        boolean split = random.nextInt(3) == 0;
        List<Server> owners = NAMES.stream().map(name -> split ? anyServer() : main).toList();
        List<Actor> actors = new ArrayList<>();
        for (int i = 0; i < CALLS_PER_ROUND; i++) {
            int index = random.nextInt(NAMES.size());
            Server server = owners.get(index);
            List<Actor> here = actors.stream().filter(actor -> actor.server() == server).toList();
            int choice = random.nextInt(12);
            if (choice < 3 && actors.size() < 3) {
                actors.add(new Actor("request " + i + " on " + server.name, server, new OpenRequest(visitor, server), new HashMap<>()));
            } else if (choice == 3 || here.isEmpty()) {
                Server keeper = actors.isEmpty() ? anyServer() : server;
                record("kept on " + keeper.name + ", " + anyCall(NAMES.get(index), null, !split).on(kept.get(keeper)));
            } else if (choice == 4) {
                finish(actors.remove(random.nextInt(actors.size())));
            } else {
                Actor actor = here.get(random.nextInt(here.size()));
                Call call = anyCall(NAMES.get(index), actor.objects(), !split);
                record(actor.name() + ", " + actor.request().run((request, response) -> {
                    if (choice == 5) {
                        response.flushBuffer();
                    }
                    return (choice == 5 ? "flush, " : "") + call.on(request.getSession());
                }));
            }
        }
        Collections.shuffle(actors, random);
        actors.forEach(this::finish);
    }

    private void finish(Actor actor) {
        actor.request().finish();
        record(actor.name() + " ends");
    }

    /** Draws a call of a request, or of a kept session if there are no objects. Few values are used, so that many writes repeat one. */
    private Call anyCall(String name, Map<String, Object> objects, boolean usesAllNames) {
        int number = random.nextInt(2);
        Map<String, Object> got = objects == null ? new HashMap<>() : objects;
        Function<HttpSession, Object> get = session -> got.compute(name, (key, old) -> session.getAttribute(name));
        return switch (random.nextInt(usesAllNames ? 15 : 13)) {
            case 0 -> Call.of("set " + name + " to " + number, session -> session.setAttribute(name, number));
            case 1 -> Call.of("bind " + name + " to " + number, session -> session.setAttribute(name, new Journal.Bound("b" + number)));
            case 2, 3, 4 -> Call.of("set " + name + " to a list",
                    session -> session.setAttribute(name, got.compute(name, (key, old) -> new ArrayList<>())));
            case 5 -> Call.of("remove " + name, session -> session.removeAttribute(name));
            case 6 -> Call.of("set " + name + " to what was got", session -> session.setAttribute(name, got.get(name)));
            case 7, 8, 9 -> Call.of("toggle " + number + " in " + name, session -> {
                Object value = toggle(get.apply(session), number);
                if (objects == null) {
                    session.setAttribute(name, value); // Difference 3.
                }
            });
            case 10 -> new Call("toggle " + number + " in what was got of " + name, session -> toggle(got.get(name), number));
            case 11, 12 -> new Call("get " + name, get);
            case 13 -> new Call("names", session -> new TreeSet<>(Collections.list(session.getAttributeNames())));
            default -> Call.of("set timeout " + number, session -> session.setMaxInactiveInterval(3_600 + number));
        };
    }

    private void changeId() {
        Server server = anyServer();
        Visitor before = visitor.at(site);
        visitor.run(server, (request, response) -> request.changeSessionId());
        record("old id: " + before.get(anyServer(), "role"));
        keep(server == A ? B : A); // Difference 5.
    }

    private void end() {
        Server server = anyServer();
        int attributes = Integer.parseInt(visitor.read(anyServer(), session -> Collections.list(session.getAttributeNames()).size()));
        switch (random.nextInt(4)) {
            case 0 -> visitor.change(server, HttpSession::invalidate);
            case 1 -> kept.get(server).invalidate();
            case 2 -> visitor.change(server, session -> session.setMaxInactiveInterval(1));
            default -> kept.get(server).setMaxInactiveInterval(1);
        }
        Await.until("the listeners of the end have run", () -> {
            site.context(server).getManager().backgroundProcess();
            return !Journal.ends(visitor).isEmpty()
                    && newCallbacks().stream().filter(callback -> callback.startsWith("removed")).count() >= attributes;
        });
        List<String> callbacks = newCallbacks();
        transcript.add("end: " + callbacks.get(0) + " " + callbacks.stream().skip(1).sorted().toList()); // Difference 6.
        callbacksSeen += callbacks.size();
        for (Server each : List.of(A, B)) {
            record("ended, " + anyCall("role", null, true).on(kept.get(each)));
            record("ended, request: " + visitor.get(each, "role"));
        }
    }

    private void keep(Server server) {
        OpenRequest open = new OpenRequest(visitor, server);
        kept.put(server, (HttpSession) open.run((request, response) -> request.getSession()));
        open.finish();
    }

    private Server anyServer() {
        return random.nextBoolean() ? A : B;
    }

    private void record(String result) {
        List<String> callbacks = newCallbacks();
        callbacksSeen += callbacks.size();
        transcript.add(result + " " + callbacks);
    }

    private List<String> newCallbacks() {
        return Journal.of(visitor).stream().skip(callbacksSeen).toList();
    }

    @SuppressWarnings("unchecked")
    private static Object toggle(Object value, Integer item) {
        if (value instanceof List<?> list && !list.remove(item)) {
            ((List<Object>) list).add(item);
        }
        return value;
    }

    private static String contents(HttpSession session) {
        Map<String, Object> contents = new TreeMap<>();
        Collections.list(session.getAttributeNames()).forEach(name -> contents.put(name, session.getAttribute(name)));
        return contents + ", timeout " + session.getMaxInactiveInterval();
    }
}
