package failover_test

import (
	"testing"
	"time"
)

// A node still hears a primary that does not hear it. Its requests go through the third node.
func TestRelayAroundALinkThatIsBrokenOneWay(t *testing.T) {
	for _, pair := range [][2]string{{"n2", "n3"}, {"n3", "n2"}} {
		w := formed(t, worldConfig{seed: 1, nodes: 3, slots: 16, backups: 1, expect: 3})
		n, primary, third := w.nodes["n1"], w.nodes[pair[0]].self.Boot, w.nodes[pair[1]].self.Boot
		w.cutOneWay("n1", pair[0], cutDrop)
		w.run(1200 * time.Millisecond)
		led := 0
		for slot := range uint32(w.cfg.slots) {
			if n.core.Claim(slot).Primary != primary {
				continue
			}
			led++
			if got := n.core.Relay(n.instant(w.now), slot); got != third {
				w.fail("slot %d is relayed through %v, want %v", slot, got, third)
			}
		}
		if led == 0 {
			t.Fatalf("%s leads no slot, so the test shows nothing", pair[0])
		}
	}
}
