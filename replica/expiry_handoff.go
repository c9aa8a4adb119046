package replica

import "time"

// Accesses is what a primary knows about the use of its sessions beyond its log. A hand-off passes it on, so that sessions expire on time
// through a drain or a rolling restart.
type Accesses struct {
	// InheritedAgo is the time since the last failover of the slot, before which accesses may be unknown to the sender too.
	InheritedAgo time.Duration
	// InheritedWall is the same moment on the wall clock, in milliseconds since 1970.
	InheritedWall int64
	// Sessions has at most AccessesMax elements.
	Sessions []Access
}

// Access is the last use of one session.
type Access struct {
	// Version is the fingerprint of the session's version. Both nodes have the whole log, so it identifies the session in fewer bytes than
	// its key.
	Version uint64
	// Ago is the time since the use.
	Ago time.Duration
	// SlackMillis is the sender's Slide.SlackMillis.
	SlackMillis uint32
}

// AccessesMax bounds the sessions in [Accesses], so that a hand-off fits a frame.
const AccessesMax = 1 << 16

// Accesses returns what a hand-off passes on. If that would be too much it returns nil, and the next primary inherits the sessions as in a
// failover.
func (s *Slot) Accesses(now Instant) *Accesses {
	all := &Accesses{InheritedAgo: now.Mono - s.primary.inheritedAt.Mono, InheritedWall: s.primary.inheritedAt.Wall}
	for h, v := range s.table.LiveHeads() {
		if accessed := h.Accessed(); accessed > v.Accessed || v.Settings.Slide.TTLMillis != 0 {
			all.Sessions = append(all.Sessions, Access{h.Fingerprint(), max(now.Mono-accessed, 0), v.Settings.Slide.SlackMillis})
		}
	}
	if len(all.Sessions) > AccessesMax {
		return nil
	}
	return all
}

// TakeAccesses gives a node that has just become primary by a hand-off the exact times of its sessions. all may be nil.
func (s *Slot) TakeAccesses(now Instant, all *Accesses) {
	if all == nil || s.role != Primary {
		return
	}
	byVersion := make(map[uint64]*Access, len(all.Sessions))
	for i := range all.Sessions {
		byVersion[all.Sessions[i].Version] = &all.Sessions[i]
	}
	s.inherit(Instant{Mono: now.Mono - min(all.InheritedAgo, forever), Wall: all.InheritedWall})
	found := 0
	for h, v := range s.table.LiveHeads() {
		if a := byVersion[h.Fingerprint()]; a != nil {
			h.NoteUse(now.Mono-min(a.Ago, forever), a.SlackMillis)
			found++
		}
		h.Schedule(s.endsAt(now, h.Accessed(), v)) // As a backup, this node may have postponed it.
	}
	if found < len(all.Sessions) { // This copy differs from the sender's, so an access may be missing.
		s.inherit(now)
	}
}
