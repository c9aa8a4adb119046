package quicsock

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// loop is a socket that receives what it sends, if passes allows.
type loop struct {
	net.PacketConn
	packets chan struct{}
	sent    atomic.Int64
	passes  func(number int64) bool
}

func (l *loop) LocalAddr() net.Addr { return &net.UDPAddr{IP: net.IPv6unspecified, Port: 7946} }

func (l *loop) WriteTo(b []byte, to net.Addr) (int, error) {
	if l.passes(l.sent.Add(1)) && to.(*net.UDPAddr).IP.IsLoopback() {
		l.packets <- struct{}{}
	}
	return len(b), nil
}

func (l *loop) ReadFrom([]byte) (int, net.Addr, error) {
	if _, open := <-l.packets; !open {
		return 0, nil, net.ErrClosed
	}
	return 1, l.LocalAddr(), nil
}

// watched reads and watches a loop until the test ends.
func watched(t *testing.T, passes func(int64) bool) (*Socket, *loop) {
	l := &loop{packets: make(chan struct{}), passes: passes}
	s := New(l, slog.New(slog.DiscardHandler))
	ctx, stop := context.WithCancel(t.Context())
	var tasks sync.WaitGroup
	tasks.Go(func() { s.Watch(ctx); close(l.packets) })
	tasks.Go(func() {
		for err := error(nil); err == nil; {
			_, _, err = s.Conn().ReadFrom(nil)
		}
	})
	t.Cleanup(func() { stop(); tasks.Wait() })
	return s, l
}

// stays fails the test unless the socket is deaf, or is not, for a minute.
func stays(t *testing.T, s *Socket, deaf bool) {
	t.Helper()
	for range 6000 {
		if err := s.Deaf(); (err != nil) != deaf {
			t.Fatalf("got %v, want deaf: %t", err, deaf)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func TestSocketThatDeliversOnlyItsFirstPacketIsDeaf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := watched(t, func(number int64) bool { return number == 1 })
		stays(t, s, true)
		if got := s.Deaf().Error(); !strings.Contains(got, "[::]:7946 receives nothing") {
			t.Errorf("got %q, want the address and what is wrong", got)
		}
	})
}

func TestDeafnessComesAndGoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var blocked atomic.Bool
		s, _ := watched(t, func(int64) bool { return !blocked.Load() })
		time.Sleep(10 * time.Millisecond)
		stays(t, s, false)
		blocked.Store(true)
		time.Sleep(5 * time.Second)
		stays(t, s, true)
		blocked.Store(false)
		time.Sleep(300 * time.Millisecond)
		stays(t, s, false)
	})
}

func TestLossIsNoDeafness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := watched(t, func(number int64) bool { return number%20 == 0 })
		time.Sleep(10 * time.Second)
		stays(t, s, false)
	})
}

func TestPacketsOfOthersCountAndSaveProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, l := watched(t, func(int64) bool { return false })
		receive := func() int64 {
			for range 50 {
				l.packets <- struct{}{}
				time.Sleep(200 * time.Millisecond)
			}
			return l.sent.Load()
		}
		if before, after := receive(), receive(); s.Deaf() != nil || after != before {
			t.Errorf("deaf: %v, and %d probes; want neither", s.Deaf(), after-before)
		}
	})
}
