package failover_test

import (
	"slices"

	"github.com/sessnode/sessnode/failover"
	"github.com/sessnode/sessnode/replica"
)

// checkEvent records events that excuse losses, and fails on events that must not happen.
func (w *world) checkEvent(n *simNode, e replica.Event) {
	if w.cfg.guard && w.check.strict {
		w.checkGivenUp(n, e)
	}
	switch e.Kind {
	case failover.EventLost, failover.EventRevived:
		w.check.lost[e.Slot] = true
	case failover.EventRoster:
		w.noteRoster(n)
	case failover.EventClaimed:
		w.checkBirth(e.Slot)
	case failover.EventPromoted:
		w.checkPromotion(n, e.Slot)
	case replica.EventExpired:
		w.checkExpired(n, e)
	}
}

// checkBirth accepts that a slot is claimed for the first time again if every node that knew of it is dead or paused.
func (w *world) checkBirth(slot uint32) {
	if w.check.highest[slot].IsZero() {
		return
	}
	w.check.lost[slot] = true
	w.check.highest[slot] = replica.Claim{}
	for _, name := range w.up() {
		n := w.nodes[name]
		claim := n.core.Claim(slot)
		switch {
		case n.pause.active && !claim.IsZero():
			w.notePartition("a paused node knew slot %d, and newcomers claim it", slot)
		case claim.Above(w.check.highest[slot]):
			w.check.highest[slot] = claim
		}
	}
	if w.check.served[slot].claim.Above(w.check.highest[slot]) {
		w.check.served[slot] = servedBy{}
	}
}

// checkPromotion accepts that a backup takes over that the highest claim has left out, if the replicas of that claim live but
// cannot be heard. Like a side of a network partition, they have acknowledged commits that the new primary lacks until they
// are heard again.
func (w *world) checkPromotion(n *simNode, slot uint32) {
	claim := w.check.highest[slot]
	if claim.Holds(n.self.Boot) {
		return
	}
	silent := 0
	for _, b := range claim.Replicas() {
		switch m := w.boots[b]; {
		case m == nil || !m.up:
		case m.pause.active || m.mute.active:
			silent++
		default:
			return
		}
	}
	if silent > 0 {
		w.notePartition("%s takes over slot %d, and has not heard of %s", n.name, slot, brief(claim))
	}
}

// checkLoss records which slots a dying node takes along. During a partition it may hold the only copy. Otherwise data is
// lost only if the node was the last replica, or the last one with the end of the log: commits may have waited for one backup
// alone.
func (w *world) checkLoss(n *simNode) {
	for slot := range uint32(w.cfg.slots) {
		claim := w.check.highest[slot]
		end := uint64(0)
		if w.cfg.multipleDeaths && claim.Holds(n.self.Boot) {
			end = n.core.Position(slot).Seq
		}
		survives := slices.ContainsFunc(claim.Replicas(), func(b replica.Boot) bool {
			return w.boots[b] != nil && w.boots[b].up && w.boots[b].core.Position(slot).Seq >= end
		})
		if n.core.Role(slot) != replica.Absent && (!w.check.strict || !survives) {
			w.check.lost[slot] = true
			w.check.lostAt[slot] = append(w.check.lostAt[slot], w.now)
		}
	}
}
