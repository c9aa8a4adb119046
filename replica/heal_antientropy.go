package replica

import (
	"time"

	"github.com/sessnode/sessnode/internal/model"
)

// checkMargin is the time before a tombstone expires, in milliseconds, during which anti-entropy ignores it, because nodes
// drop it at different moments.
const checkMargin = int64(time.Minute / time.Millisecond)

// EventDiffers reports that this backup differs from its primary. That must never happen, except for copies recovered from disk.
const EventDiffers EventKind = "copy differs"

// Check begins anti-entropy: it asks every backup that was sent the whole log to compare its sessions with those of the
// primary. It visits every session of the slot.
func (s *Slot) Check(now Instant, fx *Effects) {
	if s.role != Primary || len(s.claim.Backups) == 0 || !s.Serving() {
		return
	}
	cut := now.Wall + checkMargin
	m := &Check{Slot: s.num, Epoch: s.claim.Epoch, Seq: s.tail.head, Cut: cut, Digest: s.digest(cut)}
	for _, f := range s.primary.followers {
		if !f.learning() && f.sent == s.tail.head {
			fx.send(f.boot, m)
		}
	}
}

// Checked compares this backup with its primary. If the two are at different log positions, it waits for the next check.
func (s *Slot) Checked(m *Check, fx *Effects) {
	if s.role != Backup || s.offering.diverged || m.Epoch != s.claim.Epoch || m.Seq != s.tail.head {
		return
	}
	if m.Digest == s.digest(m.Cut) {
		if s.backup.restored != nil {
			s.backup.restored, s.saving.outdated = nil, s.cfg.Store != nil
		}
		return
	}
	s.offering = offering{diverged: true}
	if s.backup.restored != nil {
		return
	}
	fx.Events = append(fx.Events, Event{Kind: EventDiffers, Slot: s.num, Epoch: s.claim.Epoch, Peer: s.claim.Primary, Count: 1})
}

// cachedDigest is the slot's digest, kept until the slot changes.
type cachedDigest struct {
	sum        uint64
	from, till int64 // from and till bound the cuts for which sum is valid: from <= cut < till.
}

// digest returns a fingerprint of all sessions and tombstones that the slot will still have at the wall-clock time cut.
func (s *Slot) digest(cut int64) uint64 {
	if d := &s.cachedDigest; cut >= d.from && cut < d.till {
		return d.sum
	}
	d := s.tombstones.digest(cut)
	add := func(v *Session) {
		switch {
		case !model.Ended(v):
			d.sum ^= model.Fingerprint(v)
		case v.Until > cut:
			d.sum ^= model.Fingerprint(v)
			d.till = min(d.till, v.Until)
		}
	}
	var space Session
	t := s.records.table
	for n := range recordNumber(len(t.all)) {
		if t.isOffHeap(n) && t.offHeap[n].isLive() {
			d.sum ^= t.offHeap[n].fingerprint
		} else if r := t.look(n); r != nil {
			add(r.viewIn(&space))
		}
	}
	s.cachedDigest = d
	return d.sum
}

// fingerprintOf returns the fingerprint of a session's newest version; false if the slot has none.
func (s *Slot) fingerprintOf(key Key) (uint64, bool) {
	if n := s.records.number(key); n != 0 {
		return s.records.table.fingerprint(n), true
	}
	if r := s.findTombstone(key); r != nil {
		return model.Fingerprint(r.view()), true
	}
	return 0, false
}
