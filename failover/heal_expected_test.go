package failover_test

import (
	"testing"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// The majority overwrites what a node that is cut off still holds, and restarts from its disks. Clients read before that node has begun
// its offer. Its values are older, and are no rivals of the new ones.
func TestReadBeforeTheOfferListsNoConflict(t *testing.T) {
	w, ids := guarded(t, worldConfig{seed: 1, nodes: 3, stores: true})
	setAll := func(set func(id, name, value string), value string) {
		for _, id := range ids {
			set(id, "n", value)
		}
		w.run(3 * time.Second)
	}
	setAll(w.side(2, w.names...).set, "old")
	w.cutOff("n1")
	setAll(w.side(3, "n2", "n3").set, "new")
	w.restartTogether("n2", "n3")
	until := w.now + 6*time.Second
	w.hooks.drop = func(from, _ *simNode, m replica.Message) bool {
		_, isOffer := m.(*replica.Offer)
		return isOffer && from.name == "n1" && w.now < until
	}
	w.heal()
	w.wantOnly(ids, "new")
	w.run(10 * time.Second)
	w.settled(settleIn)
	if got := conflictKeys(w.check.conflicts); len(got) > 0 {
		w.fail("the conflicts are %v, want none", got)
	}
}
