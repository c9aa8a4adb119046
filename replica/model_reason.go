package replica

import (
	"cmp"
	"strconv"

	"github.com/sessnode/sessnode/internal/event"
)

// A tombstone says why and when its session ended, for operators. Nothing else depends on that, and anti-entropy ignores it, because nodes
// of 063ccd0 drop it.

// Reason is why a session ended. It is finer than [Ending] and than the kinds of events.
type Reason uint8

// The reasons, with the event that reports each. Their values are stored.
const (
	ReasonUnknown  Reason = 0 // the session is alive, or its end was not recorded
	ReasonLogout   Reason = 1 // destroyed: the application destroyed the session, or deleted the Redis key
	ReasonOperator Reason = 2 // destroyed
	ReasonNewID    Reason = 3 // renewed
	ReasonIdle     Reason = 4 // expired
	ReasonLifetime Reason = 5 // expired, at the absolute deadline; that is also the TTL of a Redis key
)

// String returns the reason in lower case, as in "idle timeout".
func (r Reason) String() string {
	if r <= ReasonLifetime {
		return [...]string{"unknown", "logout", "operator", "new id", "idle timeout", "lifetime"}[r]
	}
	return "reason " + strconv.Itoa(int(r))
}

// endedBy records in a new tombstone why its session ended, and when, in milliseconds since 1970. It returns s.
func (s *Session) endedBy(reason Reason, wall int64) *Session {
	s.Reason, s.EndedAt = reason, uint32(min(max(wall/1000, 0), 1<<32-1))
	return s
}

// destroyedBy is endedBy for a commit that destroys base, which may be nil. A session that had expired keeps that reason.
func (s *Session) destroyedBy(reason Reason, now Instant, base *Session) *Session {
	if base != nil && base.Reason != ReasonUnknown {
		s.Reason, s.EndedAt = base.Reason, base.EndedAt
		return s
	}
	return s.endedBy(cmp.Or(reason, ReasonLogout), now.Wall)
}

// expiryOf returns why a record that is due has expired, and when, in milliseconds since 1970. That may be well before a primary notices.
func (s *Slot) expiryOf(now Instant, r *record) (Reason, int64) {
	v := r.newest
	end := s.endsAt(now, r.accessed, v)
	wall := now.wallAt(min(end, now.Mono))
	switch _, moved := v.Get(event.AttrMoved); {
	case moved:
		return ReasonNewID, wall
	case v.isDeletion():
		return ReasonLogout, v.Settings.Stamp.Wall()
	case end < now.at(s.deadline(v)):
		return ReasonIdle, wall
	}
	return ReasonLifetime, wall
}

// mergedReason returns the reason and time of the ending that wins a merge. Of equal endings the first with a known reason counts.
func mergedReason(a, b *Session) (Reason, uint32) {
	if a.Reason == ReasonUnknown && b.Reason == ReasonUnknown {
		return ReasonUnknown, 0
	}
	isKnown := func(v *Session) Reason { return min(v.Reason, 1) }
	byTime := cmp.Or(cmp.Compare(b.EndedAt, a.EndedAt), cmp.Compare(a.Reason, b.Reason))
	if cmp.Or(compareEndings(a, b), cmp.Compare(isKnown(a), isKnown(b)), byTime) < 0 {
		a = b
	}
	return a.Reason, a.EndedAt
}

// refusal returns the answer to the load of an ended session.
func (l *Load) refusal(v *Session) Result {
	res := Result{Status: StatusDestroyed}
	if v.Ending == Expired {
		res = Result{Status: StatusExpired, Stamp: v.Stamp}
	}
	if l.Peek && l.Deleted {
		res.Session = v
	}
	return res
}
