package failover_test

import (
	"testing"
	"time"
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
