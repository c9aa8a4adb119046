package main

import (
	"encoding/json"
	"fmt"
	"slices"
)

// checkLinearizable requires that nodes say in their status whether guard is linearizable. From eventsRelease on it is so on every
// node throughout an upgrade. With an earlier release, today's nodes must say so once all members are of today, and never before.
func checkLinearizable(release *version, nodes []*node, current *binary) error {
	upgraded := slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return n.cmd.Path != current.path })
	asked := upgraded
	if release.hasEvents {
		asked = nodes
	}
	want := len(asked) == len(nodes)
	return each(asked, func(n *node) error {
		check := func() error {
			out, err := current.must("status", "-json", "-node", n.addr, "-key-file", "cluster.key")
			if err != nil {
				return err
			}
			var status struct{ Guard *struct{ Linearizable bool } }
			if err := json.Unmarshal([]byte(out), &status); err != nil {
				return err
			}
			if status.Guard == nil || status.Guard.Linearizable != want {
				return fmt.Errorf("with %d of %d nodes upgraded its status has guard %+v", len(upgraded), len(nodes), status.Guard)
			}
			return nil
		}
		if want {
			return n.await(check)
		}
		return check()
	})
}
