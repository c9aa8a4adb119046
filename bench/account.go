package bench

import (
	"fmt"
	"sync"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
)

// account bounds what a read of a counter may return. The counter only grows, and no value is written twice.
type account struct {
	mu      sync.Mutex // guards the rest
	readMin uint64     // the highest value acknowledged or read
	readMax uint64     // the highest value sent. Invariant: readMin <= readMax
}

// floor returns the lowest valid result of a read that begins now.
func (a *account) floor() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.readMin
}

// next returns the value of the next commit.
func (a *account) next() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.readMax++
	return a.readMax
}

// acknowledged notes that a commit of v was acknowledged.
func (a *account) acknowledged(v uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.readMin = max(a.readMin, v)
}

// read checks a read of v; floor is what floor returned when the read began.
func (a *account) read(floor, v uint64) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case v < floor:
		return fmt.Errorf("%w: %d was read after %d had been acknowledged or read", loadgen.ErrWrong, v, floor)
	case v > a.readMax:
		return fmt.Errorf("%w: %d was read, and no more than %d was written", loadgen.ErrWrong, v, a.readMax)
	}
	a.readMin = max(a.readMin, v)
	return nil
}
