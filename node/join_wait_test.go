package node_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sessnode/sessnode/internal/harness/testenv"
	"github.com/sessnode/sessnode/node"
)

// Two of three nodes restart first. They say when they will go on, and warn until the third is back.
func TestMajorityWarnsOfTheMissingDisk(t *testing.T) {
	testenv.Slow(t)
	d, dir := newDisks(3), t.TempDir()
	change := func(cfg *node.Config) { cfg.StateDir = dir; d.use(cfg) }
	runCluster(t, 3, change, func(c *cluster) {
		wantWarning := func(when string, want bool) {
			time.Sleep(10 * time.Second)
			for _, m := range c.nodes[:2] {
				if s := m.node.Status(); slices.Contains(s.WarningIDs, "restarted-without-members") != want {
					t.Errorf("%s, %s warns %q, want a warning of the missing disk: %t", when, s.Node, s.Warnings, want)
				}
			}
		}
		restart := func(i int) {
			c.kill(i)
			c.start(i, change)
		}
		c.wait(20 * time.Second)
		time.Sleep(2 * time.Second)
		c.powerCut(d)
		began := time.Now()
		for i, wait := range []time.Duration{2 * time.Minute, 5 * time.Second} {
			c.start(i, change)
			time.Sleep(2 * time.Second)
			want := "waits until " + began.Add(wait).Format(time.TimeOnly)
			if got := c.nodes[0].node.Status().Reason; !strings.Contains(got, want) {
				t.Errorf("with %d nodes, n1 says %q, want %q", i+1, got, want)
			}
		}
		wantWarning("after the start", true)
		restart(0)
		wantWarning("after another restart of n1", true)
		c.start(2, change)
		wantWarning("after the return of n3", false)
		c.kill(2)
		wantWarning("after n3 has crashed again, perhaps before its disk was merged", true)
		c.start(2, change)
		time.Sleep(100 * time.Second)
		restart(2)
		time.Sleep(30 * time.Second)
		c.kill(2)
		wantWarning("after two short runs of n3", true)
		c.start(2, change)
		time.Sleep(130 * time.Second)
		c.kill(2)
		wantWarning("after an ordinary crash of n3", false)
		restart(0)
		wantWarning("after n1 has joined the running cluster", false)
	})
}
