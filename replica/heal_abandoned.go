package replica

import (
	"math"
	"slices"
)

// Under guard, a live replica that takes over has every acknowledged commit. The commits that it lacks are abandoned: their clients retry,
// and a rival commit may win. A stale replica therefore offers nothing at all; see isSuperseded. But if all replicas crash later, the slot
// is reopened from a disk and merges every stale copy. This file keeps abandoned commits out of that merge.
//
// Say that A sends a conditional commit to its backup B, but not to C. C takes over, accepts a rival commit, and crashes. If B now offered
// the first commit, its retry would be answered with success, and both clients would have won.

// successor returns the term that follows the last one of this node's copy in the highest claim. ok is false if there is none, or if the
// slot has started empty since.
func (s *Slot) successor() (next Turn, ok bool) {
	held, terms := &s.heldUnder, s.claim.Lineage
	if len(held.Lineage) == 0 || len(held.Emptied) != len(s.claim.Emptied) {
		return Turn{}, false
	}
	i := slices.Index(terms, held.Lineage[len(held.Lineage)-1])
	if i < 0 || i+1 == len(terms) {
		return Turn{}, false
	}
	return terms[i+1], true
}

// noneAbandoned is above the clock of every commit.
const noneAbandoned uint64 = math.MaxUint64

// abandonedFrom returns the clock of the first abandoned commit that this stale replica remembers. The offer leaves out the versions and
// requests from that clock on. The successor had the acknowledged versions of those sessions.
//
// A claim records only the last reopening. So a successor from outside this copy's claim may itself have reopened the slot, from an older
// copy. Then nothing counts as abandoned, because the merge must restore the acknowledged commits that it lacked.
func (s *Slot) abandonedFrom() uint64 {
	first := noneAbandoned
	next, ok := s.successor()
	wasPromoted := ok && s.heldUnder.Holds(next.Primary)
	isReopenedSince := next.Epoch < s.claim.WholeSince
	if !wasPromoted || !isReopenedSince {
		return first
	}
	for p := range s.requests.byID.All() {
		if clock := s.requests.at(p).Stamp.Clock; clock > next.Clock {
			first = min(first, clock)
		}
	}
	return first
}
