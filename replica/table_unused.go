package replica

import (
	"math"
	"time"

	"github.com/sessnode/sessnode/internal/model"
)

// An unpacked session takes about twice the memory of a packed one, and packing costs about as much as a commit. So a
// session is packed after packAfter without use, or after packSoonAfter if it is new or was rarely used before. Small ones that
// are used now and then are packed at once, see table_passing.go.
const (
	packAfter     = 5 * time.Second
	packSoonAfter = time.Second
)

// Up to unpackedFew unpacked sessions of a slot take little memory, and packing them would cost more than it saves. While memory is
// ample they are looked at every unpackedFewEvery, and packed after packLateAfter without use.
const (
	unpackedFew      = 32
	unpackedFewEvery = 5 * time.Second
	packLateAfter    = 30 * time.Second
)

// peakLasts is how long a slot keeps packing early after it had more than unpackedFew unpacked sessions: until the last of
// those is due.
const peakLasts = packAfter + packSoonAfter

// queuedRecord is an entry of upkeepState.unpacked. It has the time itself, so that a scan need not read the record.
type queuedRecord struct {
	record   *record
	queuedAt time.Duration // Instant.Mono
}

// packsLate reports whether the unpacked sessions of the slot may stay so for longer.
func (s *Slot) packsLate() bool {
	return len(s.upkeep.unpacked) <= unpackedFew && s.cfg.Clock.now.Mono >= s.upkeep.peakUntil && s.cfg.Memory.Ample()
}

// packDueAt returns when packUnused has something to do, math.MaxInt64 if nothing is unpacked.
func (s *Slot) packDueAt() time.Duration {
	u := &s.upkeep
	switch {
	case len(u.unpacked) == 0:
		return math.MaxInt64
	case s.reclaiming():
		return u.unpacked[0].queuedAt
	case s.packsLate():
		return u.unpacked[0].queuedAt + unpackedFewEvery
	}
	return u.unpacked[0].queuedAt + packSoonAfter
}

// packsPerTurn bounds the records that are packed, or found in use, in one turn.
const packsPerTurn = 1024

// unpack makes the versions of a record readable, and counts as use.
func (s *Slot) unpack(r *record) {
	if r.versions != nil {
		r.usedAt = s.cfg.Clock.now.Mono
		return
	}
	v := &Session{}
	unsaved, as := r.packed.has(packedUnsaved), r.packed.unpack(v, nil)
	r.packed = ""
	s.setUnpacked(r, v)
	r.unsaved, r.stored, r.at, r.inStore = unsaved, !unsaved, as.at, as.all
	v.Key = r.ownKey.hold(v.Key)
	model.Summarize(v)
	_, liveBytes := v.Live()
	r.attrsBytes, r.coolableBytes = uint32(liveBytes), uint32(s.cfg.Memory.coolable(v))
	if !as.cold {
		s.notePassing(r)
	}
}

// setUnpacked gives a record v as its only version, unpacked.
func (s *Slot) setUnpacked(r *record, v *Session) {
	r.versions = r.newVersions()
	*r.versions = versions{durable: v, newest: v, usedAt: s.cfg.Clock.now.Mono, unusedMax: packSoonAfter}
	if s.cfg.Clock.now.Mono-r.accessed < packAfter {
		r.unusedMax = packAfter
	}
	s.cfg.Memory.countUnpacked(1)
	if s.upkeep.unpacked = append(s.upkeep.unpacked, queuedRecord{r, s.cfg.Clock.now.Mono}); len(s.upkeep.unpacked) > unpackedFew {
		s.upkeep.peakUntil = s.cfg.Clock.now.Mono + peakLasts
	}
}

// pack packs the session of a record, which must have nothing pending.
func (r *record) pack() {
	r.packed = packAs(r.newest, storedAs{r.at, r.inStore, r.newest.IsCold()})
	if r.unsaved { // the store hangs
		r.packed = r.packed.with(packedUnsaved)
	}
	r.dropVersions()
}

// packUnused packs the sessions that were not used for a while; pending entries count as use. It reports whether the
// budget sufficed.
func (s *Slot) packUnused(now time.Duration) (all bool) {
	if now < s.packDueAt() {
		return true
	}
	late, reclaiming, unusedMin := s.packsLate(), s.reclaiming(), time.Duration(0)
	if late {
		unusedMin = packLateAfter
	}
	n := 0
	all = true
	for queued := min(len(s.upkeep.unpacked), packsPerTurn); n < queued; n++ {
		r := s.upkeep.unpacked[n].record
		if !late && !reclaiming && now-s.upkeep.unpacked[n].queuedAt < packSoonAfter {
			break
		}
		if all = s.cfg.Upkeep.spend(packCost); !all {
			break
		}
		s.upkeep.unpacked[n].record = nil
		inUse := now-r.usedAt < max(r.unusedMax, unusedMin)
		if inUse && (!reclaiming || r.readFor == forNode) || len(r.pending) > 0 {
			s.upkeep.unpacked = append(s.upkeep.unpacked, queuedRecord{r, now})
			continue
		}
		s.cfg.Upkeep.spendCopy(r)
		s.cfg.Memory.countUnpacked(-1)
		s.compactRecord(r)
	}
	if s.upkeep.unpacked = s.upkeep.unpacked[n:]; len(s.upkeep.unpacked) == 0 {
		s.upkeep.unpacked = nil
	}
	return all
}

// compactRecord gives an unpacked record with nothing pending the smallest form that it can have.
func (s *Slot) compactRecord(r *record) {
	if s.toTombstone(r) {
		return
	}
	if s.coldCandidatesListed {
		s.coldCandidates = append(s.coldCandidates, s.records.table.number(r))
	}
	if forgotten := r.heapIndex < 0; forgotten || r.unsaved {
		r.pack()
		return
	}
	s.records.table.moveOffHeap(r, r.newest, storedAs{r.at, r.inStore, r.newest.IsCold()})
}

// moveBackOffHeap moves the records off-heap again that were moved to the heap but not unpacked. It reports whether the
// budget sufficed.
func (s *Slot) moveBackOffHeap() (all bool) {
	t := s.records.table
	for ; len(t.movedOnHeap) > 0; t.movedOnHeap = t.movedOnHeap[1:] {
		r := t.onHeap(t.movedOnHeap[0])
		if r == nil || r.versions != nil || r.packed.has(packedUnsaved) { // Save lists an unsaved one again
			continue
		}
		if !s.cfg.Upkeep.spend(packCost) {
			return false
		}
		s.cfg.Upkeep.spendCopy(r)
		t.moveOffHeap(r, r.view(), r.packed.stored())
	}
	t.movedOnHeap = nil
	return true
}
