package chaos

import "time"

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

// watch counts stalls until over is closed.
func (s *stalls) watch(over <-chan struct{}) {
	ticker := time.NewTicker(stallCheckEvery)
	defer ticker.Stop()
	for last := time.Now(); ; {
		select {
		case <-ticker.C:
			now := time.Now()
			s.note(now.Sub(last) - stallCheckEvery)
			last = now
		case <-over:
			return
		}
	}
}

func (s *stalls) note(late time.Duration) {
	if late >= max(stallMin, s.least) {
		s.count++
		s.longest = max(s.longest, late)
	}
}
