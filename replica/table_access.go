package replica

import "time"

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
	var head Session
	if _, as := table.arena.borrow(z.packed, int(z.headBytes)).head(&head); as.cold {
		return false
	}
	if s.isVersionExpired(now, &record{accessed: z.accessed}, &head) || !l.Peek && s.isAccessDue(now, &head) {
		return false
	}
	if !l.Peek {
		z.accessed = now.Mono
	}
	fx.done(t, l.result(sharing(table.arena.Get(z.packed)).session()))
	return true
}

// access returns the part of an entry that replicates nothing but an access, or nil.
func (e *Entry) access() *Part {
	if len(e.Parts) != 1 || len(e.Requests) > 0 || !e.Request.IsZero() || e.Disc {
		return nil
	}
	p := &e.Parts[0]
	if v := p.Session; v.Stamp != p.Base || len(v.Attrs) > 0 || v.ended() || !v.Born.IsZero() || v.Settings != (Settings{}) || v.Span != 0 || v.Until != 0 {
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
	z.accessed, z.fingerprint = max(z.accessed, accessed), v.fingerprint()
	head := appendPackedHead(a.packing[:0], v, as)
	if len(head) == int(z.headBytes) {
		a.Overwrite(z.packed, head)
		return true
	}
	a.Free(z.packed)
	z.packed, z.headBytes = a.Put(append(head, p[z.headBytes:]...)), uint16(len(head))
	return true
}
