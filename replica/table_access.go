package replica

import (
	"iter"
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/internal/offheap"
)

// On a site with many sessions, most requests read one that was not used for a while, and its backups only learn of the access. Neither
// needs a record on the heap: a read decodes a copy of the off-heap session, and an access rewrites its head.

// loadOffHeap answers a load from the off-heap record with a number, and leaves it there. It reports false, and does nothing, unless the
// session is live and warm, is not worth unpacking, and the backups know of a recent access.
func (s *Slot) loadOffHeap(now Instant, t Token, l *Load, n recordNumber, fx *Effects) bool {
	table := s.records.table
	if !table.isSmallOffHeap(n) {
		return false
	}
	z := &table.offHeap[n]
	if !l.Peek && now.Mono-z.accessed < busyWithin {
		return false
	}
	v, as := fx.Buffer.decode(table.arena, z.packed)
	if as.cold || now.Mono >= s.endsAt(now, z.accessed, v) || !l.Peek && s.isAccessDue(now, v) {
		return false
	}
	slid, hasSlack, accessed := l.slide(now, v), slackLeftMillis(v, now) >= 0, z.accessed
	if slid || !l.Peek {
		z.accessed = now.Mono
	}
	if slid {
		table.arena.Overwrite(z.packed, appendPackedHead(table.arena.packing[:0], v, as))
	}
	s.showTimes(v, accessed)
	res := l.result(v)
	res.Slid, res.HasSlack = slid, hasSlack
	fx.done(t, res)
	return true
}

// Buffer is reusable memory for the session that answers a load. The zero value is ready to use.
type Buffer struct {
	packed  []byte
	session Session
	attrs   []*Attr
}

// decode returns a copy of an off-heap session, which is valid until the next call. If b is nil, the copy has memory of its own.
func (b *Buffer) decode(a *arena, ref offheap.Ref) (*Session, storedAs) {
	if b == nil {
		v := &Session{}
		return v, sharing(a.Get(ref)).unpack(v, nil)
	}
	b.packed = slices.Grow(b.packed[:0], a.Size(ref))
	as := sharing(a.Read(ref, b.packed[:cap(b.packed)])).unpack(&b.session, b.attrs)
	if len(b.session.Attrs) > len(b.attrs) {
		b.attrs = b.session.Attrs
	}
	return &b.session, as
}

// access returns the part of an entry that replicates nothing but an access, or nil.
func (e *Entry) access() *Part {
	if len(e.Parts) != 1 || len(e.Requests) > 0 || !e.Request.IsZero() || e.Disc {
		return nil
	}
	p := &e.Parts[0]
	if v := p.Session; v.Stamp != p.Base || len(v.Attrs) > 0 || model.Ended(v) || !v.Born.IsZero() || v.Settings != (Settings{}) || v.Span != 0 || v.Until != 0 {
		return nil
	}
	return p
}

// applyOffHeap is apply for an entry with an access to an off-heap session, which stays there. It reports false, and does nothing, for any
// other entry, or if the session is not in the version that was accessed.
func (s *Slot) applyOffHeap(now Instant, u *Update) bool {
	p := u.Entry.access()
	if p == nil || u.Asker.ID != 0 {
		return false
	}
	table, n := s.records.table, s.records.number(p.Session.Key)
	if !table.isSmallOffHeap(n) || !table.touch(n, p.Base, p.Session.Touched, p.Session.Accessed) {
		return false
	}
	s.cachedDigest = cachedDigest{}
	s.cfg.Clock.Observe(p.Session.Touched)
	s.newest = Later(s.newest, p.Session.Touched)
	if s.cfg.Store != nil {
		s.notePart(now.Mono, p)
	}
	s.tail.append(&logEntry{entry: u.Entry, sizeBytes: u.Entry.size()})
	return true
}

// isSmallOffHeap reports whether a number is that of a live off-heap session that is cheap to copy.
func (t *recordTable) isSmallOffHeap(n recordNumber) bool {
	return t.isOffHeap(n) && t.offHeap[n].isLive() && -t.offHeap[n].chargedBytes <= smallBytesMax
}

// touch merges an access into an off-heap session. It reports false, and does nothing, unless the session has the timestamp base.
func (t *recordTable) touch(n recordNumber, base, touched Stamp, accessed time.Duration) bool {
	z, a := &t.offHeap[n], t.arena
	p, v := a.borrow(z.packed, a.Size(z.packed)), &a.session
	as := p.unpack(v, v.Attrs[:0])
	if v.Stamp != base {
		return false
	}
	v.Touched, v.Accessed = Later(v.Touched, touched), max(v.Accessed, accessed)
	z.accessed, z.fingerprint = max(z.accessed, accessed), model.Fingerprint(v)
	head := appendPackedHead(a.packing[:0], v, as)
	if len(head) == int(z.headBytes) {
		a.Overwrite(z.packed, head)
		return true
	}
	a.Free(z.packed)
	z.packed, z.headBytes = a.Put(append(head, p[z.headBytes:]...)), uint16(len(head))
	return true
}

// liveHeads yields the number and the newest version of each live session, and moves none to the heap. A version may lack its attributes,
// and is valid only until the next one.
func (t *recordTable) liveHeads() iter.Seq2[recordNumber, *Session] {
	return func(yield func(recordNumber, *Session) bool) {
		var head Session
		for n := range recordNumber(len(t.all)) {
			var v *Session
			if t.isOffHeap(n) {
				v = &head
				t.arena.borrow(t.offHeap[n].packed, int(t.offHeap[n].headBytes)).head(v)
			} else if r := t.all[n]; r != nil {
				v = r.view()
			}
			if model.IsLive(v) && !yield(n, v) {
				return
			}
		}
	}
}

// accessed returns the last access that this node knows of for the record with a number.
func (t *recordTable) accessed(n recordNumber) time.Duration {
	accessed, _ := t.unusedSince(n)
	return accessed
}

// fingerprint returns the fingerprint of the newest version of the record with a number.
func (t *recordTable) fingerprint(n recordNumber) uint64 {
	if t.isOffHeap(n) {
		return t.offHeap[n].fingerprint
	}
	return model.Fingerprint(t.all[n].view())
}

// noteUse merges an access that is not in the log into the record with a number, which must have nothing pending.
func (t *recordTable) noteUse(n recordNumber, accessed time.Duration, slackMillis uint32) {
	var v Session
	slide := &v.Settings.Slide
	switch r := t.all[n]; {
	case r == nil:
		z := &t.offHeap[n]
		_, as := t.arena.borrow(z.packed, int(z.headBytes)).head(&v)
		z.accessed, slide.SlackMillis = max(z.accessed, accessed), min(slide.SlackMillis, slackMillis)
		t.arena.Overwrite(z.packed, appendPackedHead(t.arena.packing[:0], &v, as))
	case r.versions == nil:
		unsaved, as := r.packed.has(packedUnsaved), r.packed.unpack(&v, nil)
		r.accessed, slide.SlackMillis = max(r.accessed, accessed), min(slide.SlackMillis, slackMillis)
		if r.packed = packAs(&v, as); unsaved {
			r.packed = r.packed.with(packedUnsaved)
		}
	default:
		v = *r.newest
		r.accessed, slide.SlackMillis = max(r.accessed, accessed), min(slide.SlackMillis, slackMillis)
		r.setDurable(new(v))
	}
}
