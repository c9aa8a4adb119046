package replica

import "slices"

// Under the guard policy every replica that a claim names has every acknowledged commit. The methods in this file keep that
// true while claims change.

// Withhold keeps the node from serving under the claim that it is about to issue, until Release. Pending commits stay
// pending: the claim may drop a replica that lacks them, and that can still win the slot.
func (s *Slot) Withhold() { s.primary.withheld = true }

// Release ends Withhold.
func (s *Slot) Release(fx *Effects) {
	if s.primary.withheld {
		s.primary.withheld = false
		s.advanceCommitted(fx)
	}
}

// Withheld reports whether the node is a primary between Withhold and Release.
func (s *Slot) Withheld() bool { return s.primary.withheld }

// CatchUp makes commits wait for a learner as for every backup, and reports whether the learner has all entries from before the first call.
// From then on it has whatever is acknowledged, so it may take over as soon as a claim names it.
func (s *Slot) CatchUp(learner Boot) bool {
	f := s.follower(learner)
	if f == nil {
		return false
	}
	if f.neededFrom == 0 {
		f.neededFrom, s.primary.needsAll = s.tail.head+1, true
	}
	return f.acked+1 >= f.neededFrom
}

// awaitsFollower reports whether an entry must wait for a follower because of CatchUp.
func (s *Slot) awaitsFollower(seq uint64) bool {
	return s.primary.needsAll && slices.ContainsFunc(s.primary.followers, func(f *follower) bool {
		return (!f.learning() || f.neededFrom != 0) && f.acked < seq
	})
}

// catchesUp reports whether commits wait for a learner.
func (s *Slot) catchesUp() bool {
	return s.primary.needsAll && slices.ContainsFunc(s.primary.followers, func(f *follower) bool { return f.learning() && f.neededFrom != 0 })
}
