package failover

import (
	"slices"

	"github.com/sessnode/sessnode/replica"
)

// A node that cannot reach a replica does not know which of the two is at fault. If it is the ill one, removing the other leaves the only
// copy where clients cannot reach it. So it needs a third member as a witness that its own network works.

// lateLeases is for how many leases a member that has answered late is no witness.
const lateLeases = 4

// mayBeCutOff reports whether a candidate for promotion has heard from nobody. Say that A and B serve a slot, and backup B is cut off for a
// second. If B promoted itself, it could not serve without a lease, but on its return its claim would depose A.
func (c *Core) mayBeCutOff(now replica.Instant, r *election, next replica.Claim) bool {
	return len(r.answered) == 0 && !c.holdsLease(now, next)
}

// lacksWitness reports whether an eviction must wait, because it would leave the only copy on a node that may be ill. Say that primary A
// loses half of its packets, so that backup B seems silent, and a lease from C gets through. A then finds C late too, and keeps B, which
// can take over. If B has really failed, gossip or its port soon says so.
func (c *Core) lacksWitness(now replica.Instant, q *slotElection, next replica.Claim) bool {
	mayBeRunning := func(b replica.Boot) bool {
		p := c.peers[b]
		return p != nil && p.alive && !p.left && !p.portRefused
	}
	if len(next.Backups) > 0 || !slices.ContainsFunc(q.excluded, mayBeRunning) {
		return false
	}
	isThird := func(b replica.Boot) bool { return !slices.Contains(q.excluded, b) }
	isWitness := func(b replica.Boot) bool {
		lateAt := c.peers[b].heartbeats.lateAt
		isOnTime := lateAt == 0 || now.Mono-lateAt > lateLeases*c.cfg.Lease
		return isThird(b) && isOnTime && slices.Contains(q.promisers, b)
	}
	return slices.ContainsFunc(c.alive, isThird) && !slices.ContainsFunc(c.alive, isWitness)
}
