package keyqueue

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// The second waiter gives up, and a waiter for another key does not wait at all.
func TestWaitersGoOnInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q Queues[string]
		var order []int
		var waiters sync.WaitGroup
		first := q.Enter("k")
		for i, patience := range []time.Duration{time.Hour, time.Second, time.Hour} {
			place := q.Enter("k")
			waiters.Go(func() {
				defer place.Leave()
				ctx, cancel := context.WithTimeout(t.Context(), patience)
				defer cancel()
				if place.Await(ctx) {
					order = append(order, i)
				}
			})
		}
		other := q.Enter("other")
		if !other.IsFirst() {
			t.Error("the first waiter for another key must wait")
		}
		other.Leave()
		time.Sleep(time.Minute)
		first.Leave()
		waiters.Wait()
		if !slices.Equal(order, []int{0, 2}) || len(q.byKey) > 0 {
			t.Errorf("got the order %v with %d queues left, want [0 2] and none", order, len(q.byKey))
		}
	})
}
