package quicsock

import (
	"log/slog"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// gate is a socket that fails with err, or records the second byte of each packet.
type gate struct {
	net.PacketConn
	mu     sync.Mutex // guards the fields below
	err    error
	tries  int
	passed []byte
}

func (g *gate) WriteTo(b []byte, _ net.Addr) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.tries++
	if g.err == nil {
		g.passed = append(g.passed, b[1])
	}
	return len(b), g.err
}

// after sets the error, waits, and returns what has happened meanwhile.
func (g *gate) after(err error, wait time.Duration) (tries int, passed []byte) {
	g.mu.Lock()
	g.err, g.tries, g.passed = err, 0, nil
	g.mu.Unlock()
	time.Sleep(wait)
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.tries, slices.Sorted(slices.Values(g.passed))
}

func TestBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{}
		s := New(g, slog.New(slog.DiscardHandler))
		refuse := func(addresses, packets, size int) {
			g.after(syscall.ENETUNREACH, 0)
			b := slices.Repeat([]byte{0x40}, size)
			for i := range addresses * packets {
				b[1] = byte(i)
				_, _ = s.Conn().WriteTo(b, &net.UDPAddr{IP: net.IPv4(10, 0, 0, 1), Port: i % addresses}) // lost
			}
		}
		refuse(1, 20, 2)
		time.Sleep(205 * time.Millisecond)
		if _, got := g.after(nil, retryEvery); len(got) != backlogPackets || got[0] != 4 || got[backlogPackets-1] != 19 {
			t.Errorf("when the route is back: got %v, want 4 to 19", got)
		}
		refuse(1, 20, 2)
		if tries, _ := g.after(syscall.ENETUNREACH, time.Minute); tries != retriesMax {
			t.Errorf("%d retries without a route, want %d", tries, retriesMax)
		}
		refuse(1, 20, 2)
		if tries, _ := g.after(net.ErrClosed, time.Minute); tries != 1 {
			t.Errorf("%d retries on a closed socket, want 1", tries)
		}
		refuse(1000, 1, 2)
		if tries, _ := g.after(nil, time.Minute); tries != backlogAddrsMax {
			t.Errorf("%d addresses were kept, want %d", tries, backlogAddrsMax)
		}
		refuse(100, 10, 1<<14)
		if tries, _ := g.after(nil, time.Minute); tries != backlogBytesMax>>14 {
			t.Errorf("%d large packets were kept, want %d", tries, backlogBytesMax>>14)
		}
	})
}
