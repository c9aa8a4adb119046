package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/sessnode/sessnode/replica"
)

// listAtOnce limits how many slots are queried in parallel.
const listAtOnce = 64

// Sessions returns the sorted ids of an application's live sessions. If principal is not empty, it returns only that principal's
// sessions; see [SetPrincipal].
//
// It queries the primary of every slot, so the result includes every session that existed throughout the call, even across a failover.
// Sessions created or ended during the call may or may not be included. In a network partition it lists one side's sessions.
//
// It fails with [errors.ErrUnsupported] if the store is not a [Lister]. After any error it returns no ids.
func Sessions(ctx context.Context, store Store, app, principal string) ([]string, error) {
	all, err := sessions(ctx, store, app, principal)
	return all.ids, err
}

// listed is the result of a listing.
type listed struct {
	ids     []string
	partial bool // partial means that an answer had replica.Result.Partial set.
}

func sessions(ctx context.Context, store Store, app, principal string) (listed, error) {
	lister, slots, err := listerOf(ctx, store)
	if err != nil {
		return listed{}, err
	}
	l := &listing{lister: lister, app: app, principal: principal, left: make([]uint32, slots), answered: make([]bool, slots)}
	for i := range l.left {
		l.left[i] = uint32(i)
	}
	if err := l.run(ctx); err != nil {
		return listed{}, fmt.Errorf("list sessions: %w", err)
	}
	slices.Sort(l.ids)
	return listed{slices.Compact(l.ids), l.partial}, nil // a slot may be answered twice if its primary changed meanwhile
}

// listerOf returns the store as a Lister, and its number of slots.
func listerOf(ctx context.Context, store Store) (Lister, int, error) {
	lister, ok := store.(Lister)
	if !ok {
		return nil, 0, fmt.Errorf("list sessions: %w by %T", errors.ErrUnsupported, store)
	}
	slots, err := lister.Slots(ctx)
	if err != nil {
		return nil, 0, fmt.Errorf("list sessions: %w", err)
	}
	return lister, slots, nil
}

// addPlace adds the sorted ids of an application's sessions that have the given prefix.
func (l *listed) addPlace(ctx context.Context, store Store, app string, place replica.Place) error {
	lister, slots, err := listerOf(ctx, store)
	if err != nil {
		return err
	}
	page := replica.List{Slot: place.Slot(slots), App: app, Prefix: string(place), After: string(place)}
	for {
		res, err := answer(lister.List(ctx, &page))
		if err != nil {
			return fmt.Errorf("list sessions: %w", err)
		}
		l.partial = l.partial || res.Partial
		for _, id := range res.IDs {
			if !place.Has(id) { // older nodes ignore the prefix
				return nil
			}
			l.ids = append(l.ids, id)
		}
		if len(res.IDs) < replica.ListMax {
			return nil
		}
		page.After = res.IDs[len(res.IDs)-1]
	}
}

// listing is the state of one call to Sessions. A node that is queried for a range of slots answers for all of its primary slots in
// that range, as far as they fit one reply. Older nodes answer only for the first slot.
type listing struct {
	lister         Lister
	app, principal string
	left           []uint32 // left lists the slots without an answer, in ascending order.

	mu sync.Mutex // mu guards the fields below.
	listed
	answered []bool // answered is indexed by slot.
	err      error  // err is the first error.
}

// run asks about the remaining slots in rounds. If the answers are short, it takes one round per node.
func (l *listing) run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for atOnce := 1; len(l.left) > 0; {
		atOnce = min(atOnce, len(l.left))
		asked, found := len(l.left), len(l.ids)
		var asking sync.WaitGroup
		for i := range atOnce {
			part := l.left[i*len(l.left)/atOnce : (i+1)*len(l.left)/atOnce]
			asking.Go(func() {
				if err := l.ask(ctx, part[0], part[len(part)-1]-part[0]); err != nil {
					l.fail(err)
					stop()
				}
			})
		}
		asking.Wait()
		if l.err != nil {
			return l.err
		}
		l.left = slices.DeleteFunc(l.left, func(slot uint32) bool { return l.answered[slot] })
		if full := atOnce * replica.ListMax / 2; asked-len(l.left) == atOnce || len(l.ids)-found > full {
			atOnce = listAtOnce // many replies are to come: they covered one slot each, or were full
		}
	}
	return nil
}

func (l *listing) fail(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		l.err = err
	}
}

// ask lists one slot page by page, and the slots after it that come with it.
func (l *listing) ask(ctx context.Context, slot, more uint32) error {
	page := replica.List{Slot: slot, App: l.app, Principal: l.principal, MoreSlots: more}
	for {
		res, err := answer(l.lister.List(ctx, &page))
		if err != nil {
			return err
		}
		if l.add(slot, &res) {
			return nil
		}
		page.After = res.IDs[len(res.IDs)-1]
	}
}

// add adds a reply about a slot, and reports whether it was the last.
func (l *listing) add(slot uint32, res *replica.Result) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ids, l.partial = append(l.ids, res.IDs...), l.partial || res.Partial
	if len(res.Slots) == 0 && len(res.IDs) >= replica.ListMax {
		return false
	}
	l.answered[slot] = true
	for _, other := range res.Slots {
		if int(other) < len(l.answered) { // a cluster that was bootstrapped again may have more slots
			l.answered[other] = true
		}
	}
	return true
}
