package failover_test

import (
	"testing"
	"time"

	"github.com/sessnode/sessnode/internal/harness/testenv"
	"github.com/sessnode/sessnode/replica"
)

// restartAtOnce kills some nodes, and restarts them so soon that they take the cluster's id from gossip and skip the bootstrap.
func (w *world) restartAtOnce(names ...string) {
	for _, name := range names {
		w.kill(name, time.Second)
	}
	for _, name := range names {
		w.restart(name)
	}
}

// Three of five restart while the other two are cut off. They know the cluster but no roster, and must not choose a first one of their own.
func TestFirstRosterWaitsForRememberedMembers(t *testing.T) {
	w, ids := guarded(t, worldConfig{seed: 1, nodes: 5})
	id := ids[w.onlyOn(minority...)[0]]
	w.cutAround(minority, cutDrop)
	w.run(5 * time.Second)
	w.restartAtOnce(majority...)
	w.run(10 * time.Second)
	w.wantAnswer("the restarted nodes", w.try(read(id), majority...), replica.StatusUnavailable, "waits for the other members of its cluster (n1, n2)")
	w.heal()
	w.wantAnswer("after the heal", w.side(2, w.names...).do(read(id)), replica.StatusOK, "")
}

// All nodes restart without a bootstrap, and both replicas of a slot stop before they have read their disks. The others must know of the slot.
func TestFirstRosterHasTheClaimsOnDisk(t *testing.T) {
	testenv.EachSeed(t, 2, func(t *testing.T, seed uint64) {
		w, ids := guarded(t, worldConfig{seed: seed, nodes: 5, stores: true})
		id := ids[w.onlyOn(minority...)[0]]
		w.restartAtOnce(w.names...)
		w.runUntil(5*time.Second, func() bool { return len(w.voters("n1")) > 0 && len(w.voters("n2")) > 0 })
		w.leaveAndWait("n1")
		w.leaveAndWait("n2")
		w.run(10 * time.Second)
		if got := w.try(read(id), majority...); !got.Status.Retryable() {
			w.fail("the others answer %v", got.Err())
		}
		w.restart("n1")
		w.wantAnswer("after a return", w.side(2, w.up()...).do(read(id)), replica.StatusOK, "")
	})
}
