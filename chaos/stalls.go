package chaos

import (
	"context"
	"time"

	"github.com/sessnode/sessnode/internal/background"
)

const (
	stallCheckEvery = 20 * time.Millisecond
	stallMin        = 150 * time.Millisecond // half the lease of a node with default settings
)

// stalls counts the times when this process did not run for stallMin or longer. The nodes share its machine, and may have
// missed each other's heartbeats then.
type stalls struct {
	least   time.Duration // a longer threshold than stallMin, for nodes with a longer lease
	count   int
	longest time.Duration
}

// watch counts stalls until ctx is done.
func (s *stalls) watch(ctx context.Context) {
	last := time.Now()
	for range background.Every(ctx, stallCheckEvery) {
		now := time.Now()
		s.note(now.Sub(last) - stallCheckEvery)
		last = now
	}
}

func (s *stalls) note(late time.Duration) {
	if late >= max(stallMin, s.least) {
		s.count++
		s.longest = max(s.longest, late)
	}
}
