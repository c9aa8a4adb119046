package wire

import (
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// outlet is a socket whose outgoing packets can be dropped, and take a varying time.
type outlet struct {
	net.PacketConn
	isCut atomic.Bool
	count atomic.Int64
}

func (o *outlet) WriteTo(b []byte, to net.Addr) (int, error) {
	if o.isCut.Load() {
		return len(b), nil
	}
	time.Sleep(time.Duration(o.count.Add(1)%7) * 20 * time.Microsecond)
	return o.PacketConn.WriteTo(b, to)
}

// The path fails in one direction, so the peer's packets still arrive.
func TestConnectionWithoutProgressIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := newMemoryNet(time.Millisecond)
		out := &outlet{PacketConn: network.listen(1)}
		near := listen(t, EndpointConfig{PacketConn: out, IdleTimeout: time.Minute})
		far := listen(t, EndpointConfig{PacketConn: network.listen(2), IdleTimeout: time.Minute})
		c, peer := connect(t, near, far, hooks{}, hooks{})
		const limit = time.Second
		talk := func(span time.Duration, speakers ...*Conn) {
			for range span / (50 * time.Millisecond) {
				for _, s := range speakers {
					_ = s.Send(1, text("x")) // fails once the connection is closed
				}
				time.Sleep(50 * time.Millisecond)
				near.CloseUnanswered(limit)
			}
		}
		talk(3*limit, c, peer)
		talk(3*limit, peer) // this side only acknowledges
		talk(3 * limit)
		if !c.Responds() || c.Err() != nil {
			t.Fatalf("on a healthy path: responds %v, error %v", c.Responds(), c.Err())
		}
		out.isCut.Store(true)
		talk(limit/4, c, peer)
		if c.Responds() || c.Err() != nil {
			t.Errorf("soon after the cut: responds %v, error %v", c.Responds(), c.Err())
		}
		talk(limit, c, peer)
		if c.Err() == nil {
			t.Error("the connection lives on")
		}
	})
}

// Path MTU discovery needs a real socket. A relay between two of them sees the sizes.
func TestPacketsFitEveryPath(t *testing.T) {
	server, client := listen(t, EndpointConfig{}), listen(t, EndpointConfig{})
	relay, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	largest := make(chan int)
	go func() {
		b, most := make([]byte, 64<<10), 0
		for {
			n, from, err := relay.ReadFrom(b)
			if err != nil {
				largest <- most
				return
			}
			to := server.Addr()
			if from.String() == to.String() {
				to = client.Addr()
			}
			most = max(most, n)
			_, _ = relay.WriteTo(b[:n], to) // QUIC repeats what is lost
		}
	}()
	defer func() {
		_ = relay.Close()
		if got := <-largest; got != 1200 {
			t.Errorf("the largest packet has %d bytes, want 1200", got)
		}
	}()
	c, err := client.Dial(within(t), relay.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	accepted, err := server.Accept(within(t))
	if err != nil {
		t.Fatal(err)
	}
	got := newCollect()
	c.Start(got)
	accepted.Start(echo)
	for i := range 100 {
		if err := c.Send(1, text(strings.Repeat("x", 8000))); err != nil {
			t.Fatal(err)
		}
		got.wait(t, 1, i+1)
	}
}
