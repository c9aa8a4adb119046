package failover_test

import (
	"slices"
	"testing"
	"time"

	"github.com/sessnode/sessnode/internal/harness/testenv"
	"github.com/sessnode/sessnode/replica"
)

// A replica is cut off, and the other one crashes before the slot has a new backup. The session is not lost, so it must not be "not found".
func TestGuardWaitsForTheReplicaThatWasLeftOut(t *testing.T) {
	testenv.EachSeed(t, 4, func(t *testing.T, seed uint64) {
		w, ids := guarded(t, worldConfig{seed: seed, nodes: 5})
		slot := w.onlyOn("n1", "n2")[0]
		isAlone := func() bool {
			return slices.Equal(w.nodes["n3"].core.Claim(slot).Replicas(), []replica.Boot{w.nodes["n2"].core.Self()})
		}
		w.partition([]string{"n1"}, cutDrop)
		for i := 0; i < 5000 && !isAlone(); i++ {
			w.run(time.Millisecond / 2)
		}
		w.kill("n2", time.Second)
		w.restart("n2")
		w.run(10 * time.Second)
		w.wantAnswer("majority", w.try(read(ids[slot]), majority...), replica.StatusUnavailable, "out of reach (n1)")
		w.heal()
		w.settled(20 * time.Second)
		w.wantAnswer("after the heal", w.side(2, w.names...).do(read(ids[slot])), replica.StatusOK, "")
	})
}
