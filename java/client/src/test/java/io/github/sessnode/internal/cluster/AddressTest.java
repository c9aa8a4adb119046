package io.github.sessnode.internal.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.sessnode.UnavailableException;
import io.github.sessnode.internal.transport.ScriptedNode;
import io.github.sessnode.testing.Await;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressTest {
    @Test
    void parsesListsAsPeopleTypeThem() {
        assertEquals("[a:7946, b.example:1, 10.0.0.1:7946, [::1]:7946, [::1]:80, [fe80::1%eth0]:7946]",
                Address.parseList("\uFEFF a, b.example:1,,\r\n10.0.0.1 ::1\t[::1]:80 [fe80::1%eth0],").toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"a:", ":1", "a:0", "a:65536", "a:http", "tcp://a:1", "a:1;b:1", "::1:7946", "[::1", "${NODES}", "\"a:1\""})
    void namesAnInvalidAddress(String text) {
        assertTrue(assertThrows(IllegalArgumentException.class, () -> Address.parseList(text)).getMessage().contains(text));
    }

    @Test
    @EnabledOnOs(OS.LINUX) // for the second loopback address
    void triesEveryAddressOfANameAndLooksItUpAgain() throws Exception {
        AtomicInteger lookups = new AtomicInteger();
        Config.Dns dns = host -> {
            if (lookups.getAndIncrement() == 0) {
                throw new UnknownHostException(host);
            }
            return new InetAddress[] {InetAddress.getByName("127.0.0.2"), InetAddress.getByName("127.0.0.1")};
        };
        try (ScriptedNode node = new ScriptedNode(); ServerSocket mute = new ServerSocket()) {
            int port = Address.parse(node.address()).port();
            mute.bind(new InetSocketAddress("127.0.0.2", port));
            try (Cluster cluster = connect("nodes.test:" + port, 30, dns)) {
                assertEquals(1, cluster.layout().slots());
            }
        }
    }

    @Test
    void saysThatANameDoesNotResolve() {
        try (Cluster cluster = connect("nodes.test", 0, host -> {
            throw new UnknownHostException(host);
        })) {
            Await.until("the error names the cause", () -> assertThrows(UnavailableException.class, cluster::layout)
                    .getMessage().contains("nodes.test:7946: the name does not resolve"));
        }
    }

    private static Cluster connect(String nodes, int timeoutSeconds, Config.Dns dns) {
        return new Cluster(new Config(Address.parseList(nodes), ScriptedNode.CREDENTIALS, "shop", Duration.ofSeconds(timeoutSeconds),
                System::nanoTime, dns));
    }
}
