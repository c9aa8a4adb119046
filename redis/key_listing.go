package redis

import (
	"context"
	"time"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/replica"
)

// pageKeysMax is the number of ids at which a page of a listing ends.
const pageKeysMax = 100_000

// listing lists the session ids of an application's keys, by slot.
type listing struct {
	store      keyStore
	app        string
	first, end int  // first and end select the databases [first, end).
	all        bool // all includes the sessions that are no keys.
	partial    bool // partial means that an answer had replica.Result.Partial.
}

// slots calls do with the listed ids, slot by slot.
func (l *listing) slots(ctx context.Context, do func(ids []string) error) error {
	for at := uint64(0); ; {
		bySlot, next, err := l.page(ctx, at, pageKeysMax)
		for i := 0; i < len(bySlot) && err == nil; i++ {
			err = do(bySlot[i])
		}
		if err != nil || next == 0 {
			return err
		}
		at = next
	}
}

// page returns the listed ids by slot, starting at from, and the next slot, which is 0 after the last. It adds slots until it
// has least ids.
func (l *listing) page(ctx context.Context, from uint64, least int) (bySlot [][]string, next uint64, err error) {
	pager, err := sessions.NewPager(ctx, l.store, replica.List{App: l.app, NonEmpty: !l.all})
	slots := pager.Slots()
	if err != nil || from >= uint64(slots) {
		return nil, 0, err
	}
	bySlot = make([][]string, slots)
	add := func(page sessions.Page) {
		for _, id := range page.IDs {
			if parsed := model.ParseID(id); parsed.IsKey() && l.first <= parsed.Database && parsed.Database < l.end {
				at := replica.SlotOf(id, slots)
				bySlot[at] = append(bySlot[at], id)
			}
		}
	}
	for next = from; next < uint64(slots) && least > 0; next++ {
		if err := pager.Slot(ctx, int(next), add); err != nil {
			return nil, 0, err
		}
		least -= len(bySlot[next])
	}
	l.partial = l.partial || pager.Partial()
	return bySlot[from:next], next % uint64(slots), nil
}

// listedKey returns the key behind an id from a listing, and whether it exists and passes a filter.
func (s *keySpace) listedKey(ctx context.Context, app string, database int, id string, filter *datatype.ScanFilter) (key string, isListed bool, err error) {
	parsed := model.ParseID(id)
	if key = parsed.Name; parsed.Hashed || filter.Kind != nil {
		res, err := s.store.Load(ctx, &replica.Load{Key: replica.Key{App: app, ID: id}, Peek: true, Only: &replica.Selection{}})
		if replica.Gone(err) {
			return "", false, nil // it ended meanwhile
		}
		if err != nil {
			return "", false, err
		}
		if parsed.Hashed {
			own, _ := res.Session.Get(model.AttrRedisKey)
			key = string(own)
		}
		if !filter.Matches(key) || filter.Kind != nil && *filter.Kind != s.valueOf(&found{Part: datatype.Part{Session: res.Session, Omitted: res.Omitted}}, time.Now()).Kind {
			return "", false, nil
		}
	}
	if n := (name{app, database, key}); id != n.session(0).ID { // a logout in a network partition may have ended this generation
		f, err := s.find(ctx, n, &selection{})
		return key, err == nil && f.Session != nil && n.session(f.generation).ID == id, err
	}
	return key, true, nil
}
