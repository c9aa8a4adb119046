package io.github.sessnode.internal.cluster;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;

/** An address and what it resolves to. A lookup may block, so it runs on a thread of its own; {@link Peers} joins it. */
final class Name {
    private static final long LOOKUP_INTERVAL = MILLISECONDS.toNanos(2000);

    private final Address address;
    private volatile List<InetSocketAddress> resolved = List.of();
    private volatile String failure;
    private boolean isLiteral;
    private Thread lookup;
    private long lookedUpAt;

    Name(Address address) {
        this.address = address;
        try {
            InetAddress literal = address.literal();
            isLiteral = literal != null;
            if (isLiteral) {
                resolved = List.of(new InetSocketAddress(literal, address.port()));
            }
        } catch (UnknownHostException e) {
            isLiteral = true;
            failure = e.getMessage();
        }
    }

    /** Returns the result of the last successful lookup. */
    List<InetSocketAddress> resolved() {
        return resolved;
    }

    /** Reports whether the first lookup has not ended. */
    boolean isPending() {
        return resolved.isEmpty() && failure == null;
    }

    /** Starts a lookup if one is due, and returns its thread; otherwise null. That thread runs {@code done} if the result has changed. */
    Thread refresh(long now, Config.Dns dns, Runnable done) {
        if (isLiteral || lookup != null && (lookup.isAlive() || now - lookedUpAt < LOOKUP_INTERVAL)) {
            return null;
        }
        lookedUpAt = now;
        lookup = Threads.start("sessnode-dns", () -> {
            try {
                List<InetSocketAddress> found = Arrays.stream(dns.lookUp(address.host()))
                        .map(host -> new InetSocketAddress(host, address.port())).toList();
                if (!found.equals(resolved)) {
                    resolved = found;
                    done.run();
                }
            } catch (UnknownHostException e) {
                failure = "the name does not resolve (" + e.getMessage() + ")";
            }
        });
        return lookup;
    }

    /** Says why the name has no address. */
    @Override
    public String toString() {
        return address + ": " + (failure == null ? "DNS has not answered" : failure);
    }
}
