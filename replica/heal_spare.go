package replica

import (
	"slices"

	"github.com/sessnode/sessnode/internal/session/model"
)

// A copy is spare once the slot's replicas have everything that it holds. A node keeps such a copy for a while, in memory or on disk, and
// offers it again after a restart or to a new primary. This file keeps those offers from listing false conflicts.
//
// Say that A hands a slot to B and stops. Clients overwrite their sessions, and the slot changes its primary eight times. When A returns
// with its disk, the lineage no longer shows that the slot descends from A's copy, so each overwritten value would count as a conflict.
// A therefore notes on its disk that the copy is spare. If one of its writes has really lost to another side of a partition, then B, which
// took that write over, has listed it.

// MarkSpare records that the copy on disk is spare, and returns the save that tells the store. It returns nil if there is no such copy, or
// if it is marked already. The caller makes sure that the node holds nothing else of the slot, or a copy that the primary has merged.
func (s *Slot) MarkSpare() *Save {
	held := s.saving.copy
	if held == nil || held.Spare {
		return nil
	}
	marked := *held
	marked.Spare = true
	s.saving.copy = &marked
	return &Save{Slot: s.num, Spare: true}
}

// isForgottenSpare reports whether the node has a spare copy from a term that the slot's lineage has dropped.
func (s *Slot) isForgottenSpare() bool {
	isRemembered := func(t Turn) bool { return slices.Contains(s.claim.Lineage, t) }
	return s.isSpare && len(s.claim.Lineage) == LineageMax && !slices.ContainsFunc(s.lineage, isRemembered)
}

// withoutLossesOf removes the conflicts in which a write of the version v has lost. It reuses the memory of the list.
func withoutLossesOf(v *Session, all []Conflict) []Conflict {
	return slices.DeleteFunc(all, func(c Conflict) bool {
		if c.Cause == CauseSettings {
			return v.Settings.Stamp == c.Lost
		}
		i, ok := model.Find(v, c.Attr)
		return ok && v.Attrs[i].Stamp == c.Lost
	})
}
