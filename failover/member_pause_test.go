package failover_test

import (
	"testing"
	"time"

	"github.com/sessnode/sessnode/failover"
)

// TestToleranceForPauses checks the figures of docs/operations/networking.md, Failure detection, for pauses that begin at
// every phase of the heartbeat interval. A member is suspected after 500 ms of silence, of which 200 ms may have passed when
// idle and 100 ms otherwise.
func TestToleranceForPauses(t *testing.T) {
	t.Parallel()
	const phases, all = 40, 40
	for _, c := range []struct {
		name        string
		nodes       int
		clients     int
		pause       time.Duration
		least, most int // phases with a failover
	}{
		{"just under the lease", 3, 0, 295 * time.Millisecond, 0, 0},
		{"just under the lease, not all watch all", 7, 0, 295 * time.Millisecond, 0, 0},
		{"just under the lease, with requests", 3, 1, 295 * time.Millisecond, 0, 0},
		{"a little over the lease", 3, 0, 380 * time.Millisecond, 1, all - 1},
		{"twice the lease", 3, 0, 600 * time.Millisecond, all, all},
	} {
		failovers := 0
		for phase := range time.Duration(phases) {
			w := formed(t, worldConfig{
				seed: 1, nodes: c.nodes, slots: 8, backups: 1, expect: c.nodes, settle: 200 * time.Millisecond, clientPause: 100 * time.Millisecond,
			})
			w.load(c.clients, 0, 0)
			w.run(2*time.Second + phase*5*time.Millisecond)
			count := func() int { return w.stats.events[failover.EventPromoted] + w.stats.events[failover.EventEvicted] }
			before, n := count(), w.nodes["n2"]
			w.pause(n.name, c.pause, false)
			if least, most, stalled := n.core.Stall(n.instant(w.now + c.pause)); !stalled || least > c.pause+time.Millisecond || most < c.pause {
				t.Errorf("%s, phase %d: the node notices a stall: %t, of %v to %v", c.name, phase, stalled, least, most)
			}
			w.run(time.Second)
			if count() > before {
				failovers++
			}
		}
		if failovers < c.least || failovers > c.most {
			t.Errorf("%s: a failover in %d of %d phases, want %d to %d", c.name, failovers, phases, c.least, c.most)
		}
	}
}
