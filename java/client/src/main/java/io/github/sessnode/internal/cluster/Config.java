package io.github.sessnode.internal.cluster;

import io.github.sessnode.internal.transport.Credentials;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The checked settings of a {@link Cluster}, and what it takes from the system.
 *
 * @param clock monotonic, in nanoseconds
 */
public record Config(List<Address> seeds, Credentials credentials, String application, Duration timeout, LongSupplier clock, Dns dns) {
    /** Looks up all addresses of a host name. It may block. */
    public interface Dns {
        InetAddress[] lookUp(String host) throws UnknownHostException;
    }
}
