package keyspace

import (
	"slices"
	"sync"
	"time"

	"github.com/sessnode/sessnode/internal/background"
)

// Requests that compete for a key by retrying waste commits, and an unlucky one may never win. So those on one node wait in order of
// arrival.

// keyQueues has a FIFO queue, for each key, of the requests on this node that wait for it.
type keyQueues struct {
	mu     sync.Mutex // mu guards byName.
	byName map[Name][]chan struct{}
}

// enter adds a waiter to the queue of a key. It is woken when it is the first.
func (q *keyQueues) enter(n Name) (woken chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.byName == nil {
		q.byName = map[Name][]chan struct{}{}
	}
	woken = make(chan struct{}, 1)
	q.byName[n] = append(q.byName[n], woken)
	return woken
}

// leave removes a waiter, and wakes the next.
func (q *keyQueues) leave(n Name, woken chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	rest := slices.DeleteFunc(q.byName[n], func(w chan struct{}) bool { return w == woken })
	q.byName[n] = rest
	if len(rest) == 0 {
		delete(q.byName, n)
	}
	q.wake(n)
}

// await waits until the caller is the first in the queue of each key, in order. The caller must call leave at least once, also after an error.
func (q *keyQueues) await(names []Name, giveUpAt time.Time) (leave func(), err error) {
	var entered []chan struct{}
	leave = func() {
		for i, woken := range entered {
			q.leave(names[i], woken)
		}
		entered = nil
	}
	for _, n := range names {
		woken := q.enter(n)
		for entered = append(entered, woken); !q.isFirst(n, woken); {
			select {
			case <-woken:
			case <-time.After(time.Until(giveUpAt)):
				return leave, errBusy
			}
		}
	}
	return leave, nil
}

// isFirst reports whether a waiter is the first in its queue.
func (q *keyQueues) isFirst(n Name, woken chan struct{}) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.byName[n][0] == woken
}

// freed wakes the first waiter, because the key may be free.
func (q *keyQueues) freed(n Name) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.wake(n)
}

// wake is freed with mu held.
func (q *keyQueues) wake(n Name) {
	if waiting := q.byName[n]; len(waiting) > 0 {
		background.Signal(waiting[0])
	}
}
