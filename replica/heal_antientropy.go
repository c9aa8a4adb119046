package replica

import (
	"encoding/binary"
	"time"

	"github.com/cespare/xxhash/v2"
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
	from, till int64 // valid for from <= cut < till
}

// digest returns a fingerprint of all sessions and tombstones that the slot will still have at the wall-clock time cut.
func (s *Slot) digest(cut int64) uint64 {
	if d := &s.cachedDigest; cut >= d.from && cut < d.till {
		return d.sum
	}
	d := s.tombstones.digest(cut)
	add := func(v *Session) {
		switch {
		case !v.ended():
			d.sum ^= v.fingerprint()
		case v.Until > cut:
			d.sum ^= v.fingerprint()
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
		return r.view().fingerprint(), true
	}
	return 0, false
}

// fingerprint identifies a version by everything that merging looks at, except its Reason and EndedAt: nodes of 063ccd0 drop those.
func (s *Session) fingerprint() uint64 {
	var space [512]byte
	b := append(space[:0], s.Key.App...)
	b = append(append(b, 0), s.Key.ID...)
	b = append(b, 0, byte(s.Ending))
	for _, v := range []Stamp{s.Stamp, s.Touched, s.Settings.Stamp} {
		b = v.append(b)
	}
	b = binary.LittleEndian.AppendUint64(b, uint64(s.Until))
	h := xxhash.Sum64(b)
	for _, a := range s.Attrs {
		b = append(space[:0], a.Name...)
		b = append(b, 0)
		if a.Deleted {
			b = append(b, 1)
		}
		b = a.Stamp.append(b)
		b = binary.LittleEndian.AppendUint64(b, h)
		h = xxhash.Sum64(b)
	}
	return h
}

// append adds the timestamp's bytes to b.
func (s Stamp) append(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, s.Clock)
	return binary.LittleEndian.AppendUint64(b, uint64(s.Boot))
}
