package replica

import (
	"fmt"

	"github.com/sessnode/sessnode/internal/session/model"
)

// listAllMax bounds the sessions in one answer to a List with All, so that it fits a frame.
const listAllMax = 1024

func (l *List) validateAll() error {
	switch {
	case l.Principal != "" || l.Prefix != "" || l.MoreSlots > 0:
		return fmt.Errorf("%w: a list of all sessions has no principal, prefix or further slots", ErrBadRequest)
	case len(l.App) > AppLenMax || len(l.AfterApp) > AppLenMax || len(l.After) > IDLenMax:
		return fmt.Errorf("%w: an application has at most %d bytes, an id %d", ErrTooLarge, AppLenMax, IDLenMax)
	}
	return nil
}

// listAll returns the next sessions, as of their last durable commits. Expired ones are left out: a copy elsewhere
// has expired too. That does not hold for a deleted Redis key, which is stored as an expired session.
func (s *Slot) listAll(now Instant, l *List) (next []*Session) {
	var space Session
	for after := (Key{App: l.AfterApp, ID: l.After}); len(next) == 0; {
		positions := s.table.Page(after, l.App, listAllMax)
		if len(positions) == 0 {
			return nil
		}
		after = positions[len(positions)-1].Key
		for _, p := range positions {
			r := s.table.PeekHead(p.Key)
			if r == nil { // a logout that is forgotten, and not swept away yet
				continue
			}
			v := r.DurableIn(&space)
			switch {
			case v == nil || model.Ended(v) && v.Until <= now.Wall:
			case v.Ending == Expired && (!l.Deletions || v.Reason != ReasonLogout):
			case model.Ended(v):
				whole := *v
				next = append(next, &whole)
			default:
				next = append(next, &Session{Key: p.Key, Stamp: v.Stamp, Touched: v.Stamp, Accessed: now.Mono})
			}
		}
	}
	return next
}
