package failover_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/sessnode/sessnode/failover"
	sessionevent "github.com/sessnode/sessnode/internal/events/event"
	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/replica"
)

// unsavedFor is how long before a blackout a commit may be lost.
const unsavedFor = 1100 * time.Millisecond

// watch notes, after each step, what excuses a missing event or a false one. With hasPartitions the world's checks tell when it is partitioned.
func (s *shop) watch(hasPartitions bool) {
	w, wasApart := s.w, false
	w.hooks.onStep = func(n *simNode, fx *replica.Effects) {
		isApart := hasPartitions && !w.check.strict
		if isApart && !wasApart {
			s.apart = append(s.apart, span{from: w.now})
		}
		wasApart = isApart
		if isApart {
			s.apart[len(s.apart)-1].until = w.now
		}
		s.reopened = s.reopened[:0]
		for _, e := range fx.Events {
			if e.Kind == failover.EventRevived || e.Kind == failover.EventLost {
				s.reopened = append(s.reopened, e.Slot)
			}
			if e.Kind == failover.EventLost && !s.hasGroupRecord(e.Slot) {
				s.groupsLostAt = w.now
			}
		}
		for _, d := range fx.Done {
			if p := w.requests.pending[d.Token]; p != nil && p.request.Commit != nil && d.Result.Status == replica.StatusOK {
				s.noteServer(n, p.request.Commit.Key)
			}
		}
		for _, e := range fx.Send {
			if u, ok := e.Msg.(*replica.Update); ok && len(u.Entry.Parts) > 0 {
				s.noteServer(n, u.Entry.Parts[0].Session.Key)
			}
		}
		for _, e := range fx.Events {
			if e.Kind == replica.EventExpired {
				s.noteServer(n, e.Key)
			}
		}
		if len(fx.Done) > 0 && w.stats.steps%16 == 0 {
			s.checkBacklogs(n)
		}
	}
}

// hasGroupRecord reports whether a group's record of a slot may still exist, in a running node or in a store.
func (s *shop) hasGroupRecord(slot uint32) bool {
	for _, name := range s.w.up() {
		for _, v := range s.w.nodes[name].core.Versions(slot) {
			if _, isGroup := v.Get(model.AttrGroup); isGroup {
				return true
			}
		}
	}
	return s.w.cfg.stores
}

// noteServer notes a node that has changed a session. One that holds only slots which it has claimed empty knows no group until a consumer
// reaches it. In the step that opens a slot, a consumer's request may have waited behind the commit.
func (s *shop) noteServer(n *simNode, key replica.Key) {
	if p := s.byID[key.ID]; p != nil && (slices.Contains(s.reopened, p.slot) || s.w.check.lost[p.slot] && len(n.core.Backlogs()) < len(s.groups)) {
		p.isUnobserved = true
	}
}

// checkBacklogs compares the backlogs that a node reports with the event records in the slots that it leads.
func (s *shop) checkBacklogs(n *simNode) {
	held, reported, backlogs := 0, 0, n.core.Backlogs()
	for slot := range uint32(s.w.cfg.slots) {
		if n.core.Pending(slot) > 0 {
			return
		}
	}
	for slot := range uint32(s.w.cfg.slots) {
		if n.core.Role(slot) != replica.Primary {
			continue
		}
		for key, v := range n.core.Versions(slot) {
			if _, isEvent := v.Get(model.AttrEvent); isEvent && key.InQueue() {
				held++
			}
		}
	}
	for _, b := range backlogs {
		reported += b.Events
	}
	if len(backlogs) == len(s.groups) && held != reported {
		s.w.fail("%s holds %d events, and reports %+v", n.name, held, backlogs)
	}
}

// checkDropped fails if a group is told of a loss that has not happened, or gives up an event without a limit or without naming it.
func (g *simGroup) checkDropped(slot uint32, e *sessionevent.Event) {
	w := g.shop.w
	w.faults.counts["dropped: "+e.Cause.String()]++
	switch e.Cause {
	case sessionevent.CauseLost:
		g.toldLostAt = w.now
		if !w.check.lost[slot] && len(w.check.lostAt[slot]) == 0 {
			w.fail("%s is told that slot %d has lost it, but that slot is intact", g.consume.Group, slot)
		}
	case sessionevent.CauseAttempts:
		if g.consume.Options.Attempts == 0 || g.shop.byID[e.SessionID] == nil {
			w.fail("%s has given up %+v", g.consume.Group, e)
		}
	}
}

// close lets all sessions end and the consumers handle all events, judges what they were told, and deletes the groups.
func (s *shop) close() {
	w := s.w
	s.stopped = true
	const doubtMax = 5 * time.Minute                                                       // A node that was paused may postpone expiry for so long.
	for deadline, calm := w.now+doubtMax+90*time.Second, 0; calm < 6; w.run(time.Second) { // longer than a shopper tries
		left := s.leftover()
		calm++
		if left != "" {
			calm = 0
		}
		if w.now > deadline && calm == 0 {
			w.fail("%s", left)
		}
	}
	for _, g := range s.groups {
		g.verify()
		g.isClosed = true
	}
	w.run(time.Second)
	for _, g := range s.groups {
		m := g.consume
		m.Delete = true
		g.settle(m)
	}
	w.idle(time.Minute) // copies may differ in tombstones: in those that are over, and in others until anti-entropy has run
	for _, name := range w.up() {
		if left := w.nodes[name].core.Backlogs(); len(left) > 0 {
			w.fail("%s still has the deleted groups %+v", name, left)
		}
	}
}

// leftover describes a live session or event that a node has; "" if there is none.
func (s *shop) leftover() string {
	for _, name := range s.w.up() {
		for slot := range uint32(s.w.cfg.slots) {
			for _, v := range s.w.nodes[name].core.Versions(slot) {
				if _, isGroup := v.Get(model.AttrGroup); v.Ending == replica.Alive && !isGroup {
					return fmt.Sprintf("%s still has %q: %+v\n%s", name, v.Key, v.Settings, s.w.describe(slot))
				}
			}
		}
	}
	return ""
}

// verify compares what the group's consumers were told with what the shoppers were.
func (g *simGroup) verify() {
	s, w := g.shop, g.shop.w
	if g.toldLostAt < s.groupsLostAt {
		w.fail("%s was lost at %v, and was not told so", g.consume.Group, s.groupsLostAt-began)
	}
	counted := map[uint32]uint64{}
	for recordID, count := range g.dropped {
		counted[replica.SlotOf(recordID, w.cfg.slots)] += count
	}
	if len(counted) > 0 && g.consume.Options.Retention > w.now-began {
		w.fail("%s has dropped events within their retention: %v", g.consume.Group, counted)
	}
	ids := map[sessionevent.ID]*receipt{}
	for _, p := range s.all {
		got := g.received[p]
		fail := func(format string, args ...any) {
			w.fail("%s: session %s of slot %d, begun at %v, %d of %d commits acknowledged, now %s, logout of %q: %s%v", g.consume.Group, p.firstID,
				p.slot, p.beganAt-began, len(p.ackedAt), p.tried, p.id, p.logoutID, fmt.Sprintf(format, args...), got)
		}
		for _, r := range got {
			if other := ids[r.ID]; other != nil && (other.Kind != r.Kind || other.SessionID != r.SessionID) {
				fail("an event has the id of %v", other)
			}
			ids[r.ID] = r
		}
		if why := p.impossible(got); why != "" {
			fail("%s", why)
		}
		if len(got) > 0 && p.isIntact(got[len(got)-1].at) {
			if why := p.untrue(got); why != "" {
				fail("%s", why)
			}
			if why := p.disordered(got, len(counted) > 0); why != "" {
				fail("%s", why)
			}
			w.faults.counts["intact sessions"]++
		}
		for _, kind := range p.missing(got) {
			if counted[p.slot] == 0 {
				fail("%s was neither handled nor counted as dropped", kind)
			}
			counted[p.slot]--
		}
	}
}

// mayBeLost reports whether crashes up to some time may have taken along a commit of the session, or its event.
func (p *shopper) mayBeLost(until time.Duration) bool {
	if p.isUnobserved || p.w.check.crashed[p.slot] {
		return true
	}
	for _, at := range p.shop.blackouts {
		isUnsaved := slices.ContainsFunc(p.ackedAt, func(acked time.Duration) bool { return acked > at-unsavedFor && p.beganAt <= at })
		if isUnsaved && at <= until && (p.loggedOutAt == 0 || p.loggedOutAt > at) { // a logout waits for the stores
			return true
		}
	}
	return slices.ContainsFunc(p.w.check.lostAt[p.slot], func(at time.Duration) bool {
		return p.beganAt <= at && at <= until && !slices.Contains(p.shop.blackouts, at)
	})
}

// isIntact reports whether neither a partition nor a loss has met the session up to some time.
func (p *shopper) isIntact(until time.Duration) bool {
	const noticedAfter = time.Second // a partition may be older than its detection
	if cfg := &p.w.cfg; cfg.guard && cfg.stores && slices.ContainsFunc(p.w.faults.deaths, func(at time.Duration) bool { return p.beganAt <= at && at <= until }) {
		return false // a primary that was cut off may return with entries in its store that never took effect
	}
	return !p.mayBeLost(until) && !slices.ContainsFunc(p.shop.apart, func(s span) bool { return s.from-noticedAfter <= until && p.beganAt <= s.until })
}

// missing returns the events that acknowledged commits imply, and that no consumer has handled. A partition excuses none.
func (p *shopper) missing(got []*receipt) (kinds []string) {
	if len(p.ackedAt) == 0 || p.mayBeLost(p.w.now) {
		return nil
	}
	need := func(name string, is func(r *receipt) bool) {
		if !slices.ContainsFunc(got, func(r *receipt) bool { return r.doneAt > 0 && is(r) }) {
			kinds = append(kinds, name)
		}
	}
	need("its creation", func(r *receipt) bool { return r.Kind == sessionevent.Created })
	if p.id != p.firstID {
		need("its renewal", func(r *receipt) bool { return r.Kind == sessionevent.Renewed })
	}
	need("its end", func(r *receipt) bool { return r.Kind.Ends() && (r.SessionID == p.id || r.SessionID == p.newID) })
	return kinds
}

// impossible describes an event that no fault excuses; "" if there is none.
func (p *shopper) impossible(got []*receipt) string {
	for _, r := range got {
		switch {
		case r.n > p.tried, r.Kind.Ends() && r.n == 0 && !(r.ContentsDropped && p.w.cfg.cold):
			return "the contents were never written"
		case r.Kind == sessionevent.Renewed && (r.SessionID != p.newID || r.PreviousID != p.firstID):
			return "nobody has asked for that renewal"
		case r.Kind == sessionevent.Destroyed && r.SessionID != p.logoutID:
			return "nobody has asked for that logout"
		}
	}
	return ""
}

// untrue describes an end that an intact session has not had; "" if there is none.
func (p *shopper) untrue(got []*receipt) string {
	livesUntil := p.usedAt + p.idle*19/20 // clocks may run fast
	if p.lifetime > 0 {
		livesUntil = p.beganAt + p.lifetime*19/20 - 2*p.w.cfg.skew
	}
	for _, r := range got {
		switch {
		case !r.Kind.Ends():
		case r.SessionID != p.id && r.SessionID != p.newID:
			return "its former id has ended"
		case r.Kind == sessionevent.Expired && r.at < livesUntil:
			return "it is reported expired while it lives"
		case r.n < len(p.ackedAt) && !r.ContentsDropped:
			return "the contents are not the last ones"
		}
	}
	return ""
}

// disordered describes a delivery of an intact session that comes out of turn, or with another id; "" if there is none.
func (p *shopper) disordered(got []*receipt, hasDrops bool) string {
	if slices.ContainsFunc(p.shop.blackouts, func(at time.Duration) bool { return p.beganAt <= at && at <= got[len(got)-1].at }) {
		return "" // acknowledgements and expiries of the last second are lost
	}
	rank := func(r *receipt) sessionevent.Kind { return min(r.Kind, sessionevent.Destroyed) }
	// Only the event of a renewal links the two ids, so E1 promises no order between them if that event is dropped.
	isUnlinked := hasDrops && !slices.ContainsFunc(got, func(r *receipt) bool { return r.Kind == sessionevent.Renewed })
	for i, r := range got {
		before := sessionevent.Created
		if r.Kind.Ends() && r.SessionID == p.newID {
			before = sessionevent.Renewed
		}
		isNext := r.Kind == sessionevent.Created || hasDrops
		for _, earlier := range got[:i] {
			isNext = isNext || earlier.Kind == before && earlier.doneAt > 0 && earlier.doneAt <= r.at
			switch {
			case rank(earlier) == rank(r) && earlier.ID != r.ID:
				return "an event comes again with another id"
			case isUnlinked && earlier.SessionID != r.SessionID:
			case rank(earlier) > rank(r) && earlier.at < r.askedAt:
				return "an event comes after a later one"
			}
		}
		if !isNext {
			return "an event comes before the previous one is handled"
		}
	}
	return ""
}
