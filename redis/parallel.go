package redis

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// Each key costs a round trip to its primary, so a command with many keys works on several at a time.

const (
	// parallelMax is how many keys one command has in flight.
	parallelMax = 64
	// fewKeys is the number of keys up to which a command visits them in order.
	fewKeys = 32
)

// inParallel calls do for each index below count. After an error it starts no further call, and returns the first.
func inParallel(count int, do func(i int) error) error {
	var next atomic.Int64
	var failure atomic.Pointer[error]
	work := func() {
		for i := int(next.Add(1)) - 1; i < count && failure.Load() == nil; i = int(next.Add(1)) - 1 {
			if err := do(i); err != nil {
				failure.CompareAndSwap(nil, new(err))
			}
		}
	}
	var workers sync.WaitGroup
	for range min(count, parallelMax) - 1 {
		workers.Go(work)
	}
	work()
	workers.Wait()
	if err := failure.Load(); err != nil {
		return *err
	}
	return nil
}

// forAll is inParallel for the items of a list.
func forAll[T any](items []T, do func(T) error) error {
	return inParallel(len(items), func(i int) error { return do(items[i]) })
}

// tryAll is forAll for work that goes on after an error, until giveUpAt. It reports whether all calls have succeeded.
func tryAll[T any](items []T, giveUpAt time.Time, do func(T) error) bool {
	var failed atomic.Bool
	err := forAll(items, func(item T) error {
		if time.Now().After(giveUpAt) {
			return errBusy
		}
		if do(item) != nil {
			failed.Store(true)
		}
		return nil
	})
	return err == nil && !failed.Load()
}

// eachKey calls visit for the index of each of a command's keys, until one fails. The first call ends before any other begins. If the
// outcome of any call is unknown, so is that of the command.
func (r *request) eachKey(count int, visit func(i int) error) error {
	inOrder := count
	if r.space == nil && count > fewKeys {
		inOrder = 1
	}
	for i := range inOrder {
		if err := visit(i); err != nil {
			return err
		}
	}
	if inOrder == count {
		return nil
	}
	var isUnknown atomic.Bool
	err := inParallel(count-inOrder, func(i int) error {
		err := visit(inOrder + i)
		if _, ok := errors.AsType[protocol.UnknownOutcome](err); ok {
			isUnknown.Store(true)
		}
		return err
	})
	if isUnknown.Load() {
		return protocol.UnknownOutcome{Cause: err}
	}
	return err
}
