package failover_test

import (
	"testing"
	"time"

	"github.com/sessnode/sessnode/failover"
	"github.com/sessnode/sessnode/internal/harness/testenv"
	"github.com/sessnode/sessnode/replica"
)

// The primary's disk hangs, so only its backup saves a logout. The backup is evicted, and then the power fails. The disk that returns with
// the logout must open the slot, although the last claim names only the other.
func TestLongerCopyOfTheSameLogOpensTheSlot(t *testing.T) {
	testenv.EachSeed(t, 10, func(t *testing.T, seed uint64) {
		w := formed(t, worldConfig{seed: seed, nodes: 3, slots: 1, backups: 1, expect: 3, settle: time.Second, stores: true})
		primary := w.nameOf(w.nodes["n1"].core.Claim(0).Primary)
		id, backup, _ := w.leading(primary)
		w.commitAndWait(id, creates)
		w.run(2 * time.Second)
		w.hangDisk(primary)
		w.commitAndWait(id, destroys)
		w.hooks.drop = func(_, _ *simNode, m replica.Message) bool {
			_, isSnapshot := m.(*replica.Snapshot)
			return isSnapshot
		}
		w.kill(backup, time.Millisecond)
		w.run(3 * time.Second)
		w.blackout()
		w.run(time.Second)
		w.hooks.drop = nil
		for _, name := range w.names {
			w.restart(name)
		}
		w.runUntil(20*time.Second, func() bool { return w.stats.events[failover.EventRevived] > 0 })
		if role := w.nodes[backup].core.Role(0); role != replica.Primary {
			w.fail("the node whose disk has the logout has the role %v", role)
		}
		w.wantStatus(id, replica.StatusDestroyed)
		if n := w.stats.events[failover.EventOutdated]; n > 0 {
			w.fail("%d slots were reported as outdated", n)
		}
	})
}
