package node_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sessnode/sessnode/node"
)

func warns(n *node.Node, words string) bool {
	return slices.ContainsFunc(n.Status().Warnings, func(w string) bool { return strings.Contains(w, words) })
}

// Each node has a machine and a zone. The machine shows in its address, or only in its kernel, as in containers.
func TestStatusWarnsOfCopiesOnOneMachine(t *testing.T) {
	for _, tt := range []struct {
		machines, zones string
		want            bool
	}{{"1122", "----", true}, {"1122", "aaaa", true}, {"1122", "aabb", false}, {"1111", "----", false}, {"1234", "----", false}} {
		zoned := func(cfg *node.Config) {
			cfg.Zone, cfg.Moves.Settle = strings.Trim(string(tt.zones[cfg.Name[1]-'1']), "-"), time.Second
		}
		runCluster(t, 4, zoned, func(c *cluster) {
			c.wait(20 * time.Second)
			time.Sleep(5 * time.Second)
			n := c.nodes[0].node
			machineOf := func(name string) byte { return tt.machines[name[1]-'1'] }
			for sign, got := range map[string][]string{
				"addresses": n.MachineWarnings(func(name string) (string, uint64) { return fmt.Sprintf("10.0.9.%c:1", machineOf(name)), 0 }),
				"kernels":   n.MachineWarnings(func(name string) (string, uint64) { return name + ":1", uint64(machineOf(name)) }),
			} {
				if len(got) > 0 != tt.want {
					t.Errorf("machines %s by their %s, zones %s: the warnings are %q", tt.machines, sign, tt.zones, got)
				}
			}
			if warns(n, "one machine") {
				t.Errorf("nodes with addresses of their own under one kernel get the warning")
			}
		})
	}
}
