package node

import (
	"fmt"

	"github.com/sessnode/sessnode/replica"
)

// Some defaults changed after release v0.3, and programs of later releases rely on the new ones. A member of v0.3 or earlier shows that
// a site is passing that change, so the node tells the operator about those that its settings leave in effect.

// noteEarlyMembers sets the warnings about changed defaults, and logs them once. They stay until the node restarts, because the changes
// take effect only when the last early member has gone. Node.mu is held.
func (n *Node) noteEarlyMembers(arePresent bool) {
	if !arePresent || n.members.changedDefaults != nil {
		return
	}
	n.members.changedDefaults = changedDefaults(&n.cfg)
	for _, change := range n.members.changedDefaults {
		n.log.Warn("this upgrade changes a default", "warning", change)
	}
}

// changedDefaults describes what a cluster with these settings does differently than v0.3, each with the setting that undoes the change.
func changedDefaults(c *Config) (all []string) {
	if c.Limits.AccessSlack == replica.AccessSlackMax && c.Limits.TouchInterval < c.Limits.AccessSlack {
		all = append(all, fmt.Sprintf("after this upgrade, a failover can make sessions expire up to %v late instead of %v: "+
			"to keep the old bound, set -limits slack=%[2]v", c.Limits.AccessSlack, c.Limits.TouchInterval))
	}
	if c.Split == SplitGuard && c.MinMembers == 0 {
		all = append(all, "after this upgrade, the cluster keeps accepting writes when drains leave half of -join or fewer: "+
			"to refuse them as before, set -min-members")
	}
	return all
}
