package replica

import (
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/model"
)

// A small session is only passing through the heap, unless it is read twice or changed twice within busyWithin. It is packed again as
// soon as it has nothing pending. It is still in the CPU cache then, and the garbage collector has not seen it, so that costs a fraction
// of what it would a second later.
const (
	smallBytesMax = 8 << 10
	busyWithin    = 250 * time.Millisecond
)

// passingMax bounds Slot.passing. Further sessions are left to packUnused.
const passingMax = 8

// notePassing lists a record that was just unpacked, if it is small and was not changed recently.
func (s *Slot) notePassing(r *record) {
	changedAgoMillis := s.cfg.Clock.now.Wall - r.newest.Stamp.Wall()
	if len(s.passing) < passingMax && r.sizeBytes() <= smallBytesMax && changedAgoMillis >= busyWithin.Milliseconds() {
		s.passing = append(s.passing, r)
	}
}

// keepUnpacked leaves a record to packUnused.
func (s *Slot) keepUnpacked(r *record) {
	s.passing = slices.DeleteFunc(s.passing, func(other *record) bool { return other == r })
}

// packPassing ends a step: it packs the passing sessions that have nothing pending.
func (s *Slot) packPassing() {
	s.passing = slices.DeleteFunc(s.passing, func(r *record) bool {
		if r.hasPending() {
			return false
		}
		if r.versions != nil && model.IsLive(r.newest) && !r.unsaved && s.dequeue(r) {
			s.cfg.Memory.countUnpacked(-1)
			s.compactRecord(r)
		}
		return true
	})
}

// dequeue removes a record from upkeepState.unpacked, and reports whether it was among the last ones there.
func (s *Slot) dequeue(r *record) bool {
	u := &s.upkeep
	for i := len(u.unpacked) - 1; i >= max(0, len(u.unpacked)-2*passingMax); i-- {
		if u.unpacked[i].record == r {
			u.unpacked = slices.Delete(u.unpacked, i, i+1)
			return true
		}
	}
	return false
}
