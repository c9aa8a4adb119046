package replica

// The Redis API deletes an ordinary key by letting its session expire at once. The tombstone is brief, so that keys which come and go
// leave no memory behind. But an old copy of the session may live much longer, and would win a merge once the tombstone has gone. So brief
// tombstones stay while a member is missing, as long as they take no room that sessions need. Each node decides that by itself: anti-entropy
// ignores tombstones after their Until, and a new session merges alike with and without one.

// briefMillis is the longest time from the last commit of a session to the end of a brief tombstone.
const briefMillis = 5 * minuteMillis

// keepsDeleted reports whether brief tombstones stay beyond their Until.
func (s *Slot) keepsDeleted() bool {
	m := s.cfg.Memory
	return m != nil && s.cfg.Clock.now.Mono < m.KeepDeletedUntil && m.Ample() && s.roomTaken() < s.cfg.Limits.SessionsMax/2
}

// staysLonger reports whether an ended session stays beyond its Until.
func (s *Slot) staysLonger(v *Session) bool {
	return v.Ending == Expired && v.Until-v.Stamp.Wall() <= briefMillis && s.keepsDeleted()
}

// isDeletion reports whether a live version has deleted a key: its deadline had passed when it was set. A holder expires nothing, so it
// offers such a version if its node stepped down before the expiry.
func (s *Session) isDeletion() bool {
	return s.Settings.Deadline < s.Settings.Stamp.Wall() && !s.hasContent()
}
