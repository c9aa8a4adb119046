package io.github.sessnode;

import io.github.sessnode.internal.cluster.Cluster;
import io.github.sessnode.internal.codec.Ids;
import io.github.sessnode.internal.codec.Json;
import io.github.sessnode.internal.codec.UserName;
import io.github.sessnode.internal.codec.UserRequest;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Asks a node to run an operation on a user. The nodes own the rules of logins, limits and logouts. */
record UserCommand(Cluster cluster, String user) {
    /** Returns the name in UTF-8, unless it is empty or too long. */
    static byte[] checkName(String user) {
        byte[] bytes = user.getBytes(StandardCharsets.UTF_8);
        if (bytes.length == 0) {
            throw new IllegalArgumentException("the user's name is empty");
        }
        if (bytes.length > UserName.BYTES_MAX) {
            throw new LimitException("the user's name has " + bytes.length + " bytes, and the limit is " + UserName.BYTES_MAX);
        }
        return bytes;
    }

    static SessnodeException unsupported() {
        return new SessnodeException("a member runs an older release: upgrade all nodes before you use limits, devices or blocks, or a"
                + " consumer group with a pattern or a limit of attempts", null);
    }

    /** Returns the answer, or nothing if the node runs a release without the command. */
    Optional<Json> call(String operation, Json argument) {
        UserRequest request = request(operation, argument);
        String document = cluster.call(request).document();
        if (document.isEmpty()) {
            return Optional.empty();
        }
        Json answer = Json.parse(document);
        if (answer.text("refused").isEmpty()) {
            return Optional.of(answer);
        }
        String message = request + ": " + Ids.printable(answer.text("detail"));
        throw switch (answer.text("refused")) {
            case "limit" -> new LoginRefusedException(LoginRefusedException.Reason.LIMIT);
            case "blocked" -> new LoginRefusedException(LoginRefusedException.Reason.BLOCKED);
            case "ended" -> new SessionEndedException(message, SessionEndedException.Reason.LOGGED_OUT);
            case "unsupported" -> unsupported();
            case "forbidden" -> new KeyRefusedException(message, null);
            case "failed" -> new UnavailableException(message, true, null);
            default -> new SessnodeException(message, null);
        };
    }

    /** Throws {@link #unsupported} unless all members run a release with this command. */
    void checkMembers() {
        call("check", new Json()).orElseThrow(UserCommand::unsupported);
    }

    UserRequest request(String operation, Json argument) {
        long timeoutMillis = Math.max(1, cluster.timeoutNanos() / 1_000_000 * 9 / 10); // The rest is for the answer to arrive.
        argument.with("do", operation).with("app", cluster.application()).with("user", user).with("timeout_ms", timeoutMillis);
        return new UserRequest(operation, user, argument.encode());
    }
}
