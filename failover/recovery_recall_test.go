package failover_test

import (
	"testing"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// A slot has continued without one replica. All nodes crash, and two take the cluster's id from gossip and skip the bootstrap. The one that
// is no replica has the last claim on its disk, so the slot must wait for the third.
func TestElectionHeedsTheClaimsOnDisk(t *testing.T) {
	w := formed(t, worldConfig{seed: 1, nodes: 3, slots: 16, backups: 1, expect: 3, settle: time.Minute, stores: true})
	id, backup, third := w.leading("n1")
	w.commitAndWait(id, creates)
	w.run(unsavedFor)
	w.stallTransfers(time.Minute)
	w.kill(backup, time.Second)
	w.commitAndWait(id, sets("a", "new"))
	w.run(unsavedFor)
	w.kill("n1", time.Millisecond)
	w.kill(third, time.Second)
	w.run(10 * time.Millisecond)
	w.restart(backup)
	w.restart(third)
	w.run(10 * time.Second)
	if got := w.try(read(id), backup, third); !got.Status.Retryable() {
		w.fail("the slot is served without n1: %v", got.Err())
	}
	w.restart("n1")
	w.wantValue(id, "a", "new")
}

// The node with the only current copy of a slot on its disk is drained right after a restart of all nodes. It must hand that copy over too.
func TestDrainWaitsForTheDisk(t *testing.T) {
	w := storing(t, 1)
	id, backup, _ := w.leading("n1")
	w.hangDisk(backup)
	w.commitAndWait(id, creates)
	w.run(unsavedFor)
	w.blackout()
	w.run(time.Second)
	for _, name := range w.names {
		w.restart(name)
	}
	w.runUntil(10*time.Second, func() bool { return w.nodes["n1"].core.Cluster() != 0 })
	w.drain("n1")
	w.drained("n1", settleIn)
	w.leaveAndWait("n1")
	w.wantStatus(id, replica.StatusOK)
}
