package node_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sessnode/sessnode/internal/harness/testenv"
	"github.com/sessnode/sessnode/node"
)

func TestUpgradeNamesChangedDefaults(t *testing.T) {
	testenv.Slow(t)
	const slack, minMembers = "set -limits slack=10s", "set -min-members"
	for name, test := range map[string]struct {
		change func(*node.Config)
		want   map[string]bool
	}{
		"defaults":   {func(*node.Config) {}, map[string]bool{slack: true}},
		"with slack": {func(c *node.Config) { c.Limits.AccessSlack = 10 * time.Second }, nil},
		"with touch": {func(c *node.Config) { c.Limits.TouchInterval = 5 * time.Minute }, nil},
		"guard":      {func(c *node.Config) { c.Split = node.SplitGuard }, map[string]bool{slack: true, minMembers: true}},
		"guard with min-members": {
			func(c *node.Config) { c.Split, c.MinMembers = node.SplitGuard, 2 }, map[string]bool{slack: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			runCluster(t, 3, test.change, func(c *cluster) {
				c.wait(5 * time.Second)
				synctest.Wait() // The node applies the settings of its real members every second.
				n := c.nodes[0].node
				for _, when := range []string{"before", "during", "after"} {
					n.SeeMemberOfV03(when == "during")
					warnings := strings.Join(n.Status().Warnings, "\n")
					for _, remedy := range []string{slack, minMembers} {
						if got, want := strings.Contains(warnings, remedy), when != "before" && test.want[remedy]; got != want {
							t.Errorf("%s the upgrade, the status says %q: %v, want %v\n%s", when, remedy, got, want, warnings)
						}
					}
				}
			})
		})
	}
}
