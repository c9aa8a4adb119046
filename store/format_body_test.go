package store

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/sessnode/sessnode/replica"
)

func TestBodyHasTrueAgesAndLateOnesForEarlierReleases(t *testing.T) {
	const slack = replica.AccessSlackMax
	written, times := replica.Instant{Mono: 9 * time.Hour, Wall: 1_700_000_000_000}, []time.Duration{0, slack / 2, 3 * slack}
	for _, age := range times {
		for _, later := range times {
			var b batch
			accessed := written.Mono - age
			b.addBody(newSealer(newSecret()), written, 0, []replica.Part{{Session: &replica.Session{Accessed: accessed}}}, nil, slack)
			now := replica.Instant{Mono: written.Mono + later, Wall: written.Wall + later.Milliseconds()}
			var got time.Duration
			if err := readBody(b.plain, now, func(m *replica.Snapshot) { got = m.Parts[0].Session.Accessed }); err != nil || got != accessed {
				t.Errorf("age %v, read after %v: accessed at %v (%v), want %v", age, later, got, err, accessed)
			}
			frames := b.plain[8:]
			m, err := cutMessage(&frames, monoAt(now, int64(binary.BigEndian.Uint64(b.plain))))
			if err != nil {
				t.Fatal(err)
			}
			if got := m.(*replica.Snapshot).Parts[0].Session.Accessed; got < min(accessed+slack, now.Mono) || got > accessed+2*slack {
				t.Errorf("age %v, read after %v: without the true ages the access is %v late", age, later, got-accessed)
			}
		}
	}
}
