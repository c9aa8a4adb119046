package parallel

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Each key costs a round trip to its primary, so a command with many keys works on several at a time.

const (
	// Max is how many keys one command has in flight.
	Max = 64
	// Few is the number of keys that a script loads one by one before it looks ahead.
	Few = 32
)

// Do calls do for each index below count. After an error it starts no further call, and returns the first.
func Do(count int, do func(i int) error) error {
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
	for range min(count, Max) - 1 {
		workers.Go(work)
	}
	work()
	workers.Wait()
	if err := failure.Load(); err != nil {
		return *err
	}
	return nil
}

// ForAll is Do for the items of a list.
func ForAll[T any](items []T, do func(T) error) error {
	return Do(len(items), func(i int) error { return do(items[i]) })
}

// TryAll is ForAll for work that goes on after an error, until giveUpAt. It reports whether all calls have succeeded.
func TryAll[T any](items []T, giveUpAt time.Time, do func(T) error) bool {
	var failed atomic.Bool
	err := ForAll(items, func(item T) error {
		if time.Now().After(giveUpAt) {
			return context.DeadlineExceeded
		}
		if do(item) != nil {
			failed.Store(true)
		}
		return nil
	})
	return err == nil && !failed.Load()
}
