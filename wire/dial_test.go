package wire

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"
)

func TestDevelopmentKeyStaysOnLoopback(t *testing.T) {
	server := listen(t, EndpointConfig{Key: DevelopmentKey()})
	connect(t, listen(t, EndpointConfig{Key: DevelopmentKey(), Role: RoleClient}), server, hooks{}, hooks{})

	// On a network in memory, so that no packet leaves the process if the check fails.
	network := newMemoryNet(0)
	client := listen(t, EndpointConfig{Key: DevelopmentKey(), Role: RoleClient, PacketConn: network.listen(1)})
	client.simulated = false
	if _, err := client.Dial(within(t), network.listen(2).LocalAddr().String()); !errors.Is(err, ErrDevelopmentKey) {
		t.Errorf("dial beyond loopback: got %v, want ErrDevelopmentKey", err)
	}
}

func TestDialAddresses(t *testing.T) {
	dualStack := listen(t, EndpointConfig{Address: ":0", Role: RoleClient})
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		t.Run(address, func(t *testing.T) {
			connect(t, dualStack, listen(t, EndpointConfig{Address: address}), hooks{}, hooks{})
		})
	}
	t.Run("name", func(t *testing.T) {
		_, port, _ := net.SplitHostPort(listen(t, EndpointConfig{}).Addr().String())
		c, err := dualStack.Dial(within(t), net.JoinHostPort("localhost", port))
		if err != nil {
			t.Fatal(err)
		}
		c.Close("test")
	})
	t.Run("next address", func(t *testing.T) {
		server := listen(t, EndpointConfig{})
		silent := silentSocket(t)
		client := listen(t, EndpointConfig{
			HandshakeTimeout: 100 * time.Millisecond,
			Resolve: func(context.Context, string) ([]net.Addr, error) {
				return []net.Addr{silent, server.Addr()}, nil
			},
		})
		c, err := client.Dial(within(t), "any name")
		if err != nil {
			t.Fatal(err)
		}
		c.Close("test")
	})
	ipv6 := listen(t, EndpointConfig{Address: "[::1]:0"}).Addr().String()
	for _, address := range []string{"", "nonsense", "127.0.0.1", "127.0.0.1:0", "127.0.0.1:99999", ipv6} {
		if c, err := listen(t, EndpointConfig{}).Dial(within(t), address); err == nil {
			t.Errorf("dial %q from IPv4: got %v, want an error", address, c)
		}
	}
}

// A name has many addresses, IPv6 first, and any of them may be the only one that works.
func TestEveryAddressOfANameGetsItsTurn(t *testing.T) {
	var addrs []net.Addr
	for _, prefix := range []string{"2001:db8::", "192.0.2."} {
		for _, host := range "12345" {
			addrs = append(addrs, &net.UDPAddr{IP: net.ParseIP(prefix + string(host))})
		}
	}
	tried := map[net.Addr]bool{}
	for range 200 {
		for i, a := range interleaveFamilies(addrs)[:dialAddressesMax] {
			tried[a] = true
			if (a.(*net.UDPAddr).IP.To4() != nil) != (i%2 == 1) {
				t.Fatalf("attempt %d goes to %v", i, a)
			}
		}
	}
	if len(tried) != len(addrs) {
		t.Errorf("%d of %d addresses are ever tried", len(tried), len(addrs))
	}
}

func TestDialGivesUp(t *testing.T) {
	silent := silentSocket(t).String()
	t.Run("after the handshake timeout", func(t *testing.T) {
		e := listen(t, EndpointConfig{HandshakeTimeout: 50 * time.Millisecond})
		if _, err := e.Dial(within(t), silent); !errors.Is(err, ErrPeerSilent) {
			t.Errorf("got %v, want ErrPeerSilent", err)
		}
	})
	t.Run("with its context", func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
		defer cancel()
		if _, err := listen(t, EndpointConfig{}).Dial(ctx, silent); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want DeadlineExceeded", err)
		}
	})
}
