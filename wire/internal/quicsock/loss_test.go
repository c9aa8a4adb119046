package quicsock

import (
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestLossesAreLoggedOnceAMinuteAndBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		s := &Socket{log: slog.New(slog.NewTextHandler(&log, nil))}
		for port := range 1500 {
			if _, err := s.sent(nil, nil, &net.UDPAddr{IP: net.IPv4(10, 0, 0, 1), Port: port}, syscall.EPERM); err != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond)
		}
		if got := strings.Count(log.String(), syscall.EPERM.Error()); got != 3 {
			t.Errorf("%d lines in 150 s, want 3", got)
		}
		if count, kept := s.Loss().Count, len(s.losses.byAddress); count != 1500 || kept > addressesMax {
			t.Errorf("%d losses and %d addresses, want 1500 and at most %d", count, kept, addressesMax)
		}
	})
}
