package io.github.sessnode.internal.cluster;

import io.github.sessnode.internal.codec.Ids;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The address of a node as a person or a layout names it. An IPv6 host has no brackets. */
public record Address(String host, int port) {
    private static final int PORT_DEFAULT = 7946;
    private static final String IPV6 = "[\\p{XDigit}.]*:[\\p{XDigit}.]*:[\\p{XDigit}:.]*(?:%[\\w.-]+)?";
    private static final Pattern FORM = Pattern.compile("(?:([\\w.-]+)|\\[(" + IPV6 + ")])(?::(\\d{1,5}))?");
    private static final Pattern IPV4 = Pattern.compile("(?:(?:25[0-5]|2[0-4]\\d|1?\\d?\\d)\\.){3}(?:25[0-5]|2[0-4]\\d|1?\\d?\\d)");

    /** Parses addresses that are separated by commas or white space. */
    public static List<Address> parseList(String text) {
        return Arrays.stream(text.split("[,\\s\\p{Z}\\uFEFF]+")).filter(item -> !item.isEmpty()).map(Address::parse).toList();
    }

    static Address parse(String text) {
        boolean isBareIpv6 = text.matches(IPV6);
        if (isBareIpv6 && text.endsWith(":" + PORT_DEFAULT)) {
            throw invalid(text, "put an IPv6 address in brackets, as in [::1]:7946");
        }
        Matcher form = FORM.matcher(isBareIpv6 ? "[" + text + "]" : text);
        if (!form.matches() || !Ids.hideKey(text).equals(text)) {
            throw invalid(text, "write host:port, such as 10.0.0.1:7946 or [::1]:7946, with commas between nodes");
        }
        int port = form.group(3) == null ? PORT_DEFAULT : Integer.parseInt(form.group(3));
        if (port < 1 || port > 65_535) {
            throw invalid(text, "the port must be 1 to 65535");
        }
        return new Address(form.group(1) != null ? form.group(1) : form.group(2), port);
    }

    /** Returns the host if it is an IP address, without asking DNS; null if it is a name. */
    InetAddress literal() throws UnknownHostException {
        if (host.contains(":")) {
            return InetAddress.getByName("[" + host + "]");
        }
        return IPV4.matcher(host).matches() ? InetAddress.getByName(host) : null;
    }

    /** Written out, because on Java 17 the generated method leaves its class in a static cache, which leaks the class loader. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Address address && port == address.port && host.equals(address.host);
    }

    @Override
    public int hashCode() {
        return 31 * host.hashCode() + port;
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    private static IllegalArgumentException invalid(String text, String remedy) {
        return new IllegalArgumentException("invalid node address \"" + Ids.printable(text) + "\": " + remedy);
    }
}
