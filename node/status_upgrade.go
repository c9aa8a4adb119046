package node

import (
	"github.com/sessnode/sessnode/internal/warning"
	"github.com/sessnode/sessnode/replica"
)

// Some defaults changed after release v0.3, and programs of later releases rely on the new ones. A member of v0.3 or earlier shows that
// a site is passing that change, so the node tells the operator about those that its settings leave in effect.

// noteEarlyMembers begins or renews the warnings about changed defaults, and logs them when they begin. They outlast the last early member,
// because the changes take effect only when it has gone. Node.mu is held.
func (n *Node) noteEarlyMembers(arePresent bool) {
	if !arePresent {
		return
	}
	now := n.cfg.Clock().Mono
	if n.members.earlyMembers.count(now) == 0 {
		for _, change := range changedDefaults(&n.cfg) {
			n.log.Warn("this upgrade changes a default", "warning", change.Text)
		}
	}
	n.members.earlyMembers.add(now)
}

// upgradeWarnings returns the warnings of noteEarlyMembers. Node.mu is held.
func (n *Node) upgradeWarnings() []warning.Warning {
	if n.members.earlyMembers.count(n.cfg.Clock().Mono) == 0 {
		return nil
	}
	return changedDefaults(&n.cfg)
}

// changedDefaults describes what a cluster with these settings does differently than v0.3, each with the setting that undoes the change.
func changedDefaults(c *Config) (all []warning.Warning) {
	if c.Limits.AccessSlack == replica.AccessSlackMax && c.Limits.TouchInterval < c.Limits.AccessSlack {
		all = append(all, warning.UpgradeChangesSlack.With(c.Limits.AccessSlack, c.Limits.TouchInterval))
	}
	if c.Split == SplitGuard && c.MinMembers == 0 {
		all = append(all, warning.UpgradeChangesMinMembers.With())
	}
	return all
}
