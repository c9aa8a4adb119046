package keyspace

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// A server may have a thousand loads in flight, and knows the size of none. If all were large, they would fill its memory and time out
// behind each other on the network. So all but a few loads ask only for a small answer, and those that get none take turns to ask again.

const (
	// blindLoadsMax is how many loads may be in flight before further ones ask only for a small answer.
	blindLoadsMax = 16
	// largeLoadsMax is the number of turns to load a key that is known to be large.
	largeLoadsMax = 8
	// largeLoadWaitMax bounds the wait for a turn, behind a gigabyte on a slow network. The load then fails as if its node were overloaded.
	largeLoadWaitMax = 2 * time.Minute
)

// loadPacer limits the bytes that the loads of a server have in flight.
type loadPacer struct {
	inFlight atomic.Int64  // inFlight counts the first tries of loads that may have a large answer.
	turns    chan struct{} // turns has an element for each second try.
}

// loadPaced sends a load, and repeats it during a turn if the answer is large. borrowed means that the result lies in q.scratch.
func (s *Space) loadPaced(ctx context.Context, l replica.Load, q Query) (res replica.Result, borrowed bool, err error) {
	if q.only == holdsOnly {
		return s.sendLoad(ctx, l, q.scratch)
	}
	l.IfSmall = s.loads.inFlight.Add(1) > blindLoadsMax
	res, borrowed, err = s.sendLoad(ctx, l, q.scratch)
	s.loads.inFlight.Add(-1)
	if isLarge := l.IfSmall && err == nil && res.Session == nil; !isLarge {
		return res, borrowed, err
	}
	select {
	case s.loads.turns <- struct{}{}:
		defer func() { <-s.loads.turns }()
	case <-time.After(largeLoadWaitMax):
		return replica.Result{}, false, replica.StatusOverloaded
	case <-ctx.Done():
		return replica.Result{}, false, ctx.Err()
	}
	l.IfSmall = false
	return s.sendLoad(ctx, l, q.scratch)
}

// sendLoad sends a load to the store. scratch may be nil.
func (s *Space) sendLoad(ctx context.Context, l replica.Load, scratch *Scratch) (res replica.Result, borrowed bool, err error) {
	if store, ok := s.store.(directStore); ok && scratch != nil {
		scratch.load = l
		return store.LoadInto(ctx, &scratch.load, &scratch.buffer)
	}
	res, err = s.store.Load(ctx, new(l))
	return res, false, err
}
