package redis

import (
	"slices"
	"sync"
	"time"
)

// turns has a FIFO queue, for each key, of the requests on this node that wait for it.
type turns struct {
	mu     sync.Mutex // mu guards byName.
	byName map[name][]chan struct{}
}

// enter adds a waiter to the queue of a key. It is woken when it is the first.
func (t *turns) enter(n name) (woken chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byName == nil {
		t.byName = map[name][]chan struct{}{}
	}
	woken = make(chan struct{}, 1)
	t.byName[n] = append(t.byName[n], woken)
	return woken
}

// leave removes a waiter, and wakes the next.
func (t *turns) leave(n name, woken chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	rest := slices.DeleteFunc(t.byName[n], func(w chan struct{}) bool { return w == woken })
	if t.byName[n] = rest; len(rest) == 0 {
		delete(t.byName, n)
	}
	t.wake(n)
}

// await waits for the turn of each key, in order. The caller must call leave, also after an error.
func (t *turns) await(names []name, giveUpAt time.Time) (leave func(), err error) {
	var entered []chan struct{}
	leave = func() {
		for i, woken := range entered {
			t.leave(names[i], woken)
		}
	}
	for _, n := range names {
		woken := t.enter(n)
		for entered = append(entered, woken); !t.isFirst(n, woken); {
			select {
			case <-woken:
			case <-time.After(time.Until(giveUpAt)):
				return leave, errBusy
			}
		}
	}
	return leave, nil
}

// isFirst reports whether it is a waiter's turn.
func (t *turns) isFirst(n name, woken chan struct{}) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byName[n][0] == woken
}

// freed wakes the first waiter, because the key may be free.
func (t *turns) freed(n name) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.wake(n)
}

// wake is freed with mu held.
func (t *turns) wake(n name) {
	if len(t.byName[n]) == 0 {
		return
	}
	select {
	case t.byName[n][0] <- struct{}{}:
	default:
	}
}
