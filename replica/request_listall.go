package replica

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/model"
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
// has expired too.
func (s *Slot) listAll(now Instant, l *List) (next []*Session) {
	var space Session
	for after := (Key{App: l.AfterApp, ID: l.After}); len(next) == 0; {
		positions := s.positionsAfter(after, l.App, listAllMax)
		if len(positions) == 0 {
			return nil
		}
		after = positions[len(positions)-1].key
		for _, p := range positions {
			r := s.findHead(p.key)
			if r == nil { // a logout that is forgotten, and not swept away yet
				continue
			}
			v := r.durableIn(&space)
			switch {
			case v == nil || v.Ending == Expired || model.Ended(v) && v.Until <= now.Wall:
			case model.Ended(v):
				whole := *v
				next = append(next, &whole)
			default:
				next = append(next, &Session{Key: p.key, Stamp: v.Stamp, Touched: v.Stamp, Accessed: now.Mono})
			}
		}
	}
	return next
}

// listPosition is the sort key of a List with All. It follows the order in which tombstones are stored, because there may be
// very many of them.
type listPosition struct {
	isLong bool // isLong means that the id is too long for a tombstone. Such ids come last.
	id     [tombIDLen]byte
	key    Key
}

func listPositionOf(key Key) listPosition {
	id, _, ok := tombID(key.ID)
	return listPosition{!ok, id, key}
}

func (p *listPosition) compare(q *listPosition) int {
	switch {
	case p.isLong != q.isLong && p.isLong:
		return 1
	case p.isLong != q.isLong:
		return -1
	}
	return cmp.Or(bytes.Compare(p.id[:], q.id[:]), model.CompareKeys(p.key, q.key))
}

// listPage collects the first positions after a given one.
type listPage struct {
	app       string // app is empty for all applications.
	after     listPosition
	most      int
	positions []listPosition // positions holds the candidates found so far. cut reduces them to the first most.
	isFull    bool           // isFull means that nothing after positions[most-1] belongs to the page.
}

// add adds a position if it may belong to the page, and reports whether it did.
func (l *listPage) add(p listPosition) bool {
	if l.app != "" && p.key.App != l.app || p.key.InQueue() || p.compare(&l.after) <= 0 || l.isFull && p.compare(&l.positions[l.most-1]) > 0 {
		return false
	}
	if l.positions = append(l.positions, p); len(l.positions) == 2*l.most {
		l.cut()
	}
	return true
}

func (l *listPage) cut() {
	slices.SortFunc(l.positions, func(a, b listPosition) int { return a.compare(&b) })
	if len(l.positions) >= l.most {
		l.positions, l.isFull = l.positions[:l.most], true
	}
}

// positionsAfter returns the first positions of an application after a key, in order. It visits every session that is not a
// tombstone.
func (s *Slot) positionsAfter(after Key, app string, most int) []listPosition {
	l := &listPage{app: app, after: listPositionOf(after), most: most}
	if after == (Key{}) {
		l.after = listPosition{}
	}
	for r := range s.records.heads() {
		l.add(listPositionOf(r.key()))
	}
	for _, list := range [][]tombstone{s.tombstones.old, s.tombstones.recent} {
		at, _ := slices.BinarySearchFunc(list, tombstone{id: l.after.id}, tombstone.compare)
		if l.after.isLong {
			at = len(list)
		}
		for taken := 0; at < len(list) && (taken < most || list[at].id == list[at-1].id); at++ {
			if l.add(listPosition{id: list[at].id, key: s.tombstones.session(&list[at]).Key}) {
				taken++
			}
		}
	}
	l.cut()
	return l.positions
}
