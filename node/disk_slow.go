package node

import (
	"time"

	"github.com/sessnode/sessnode/internal/warning"
)

const (
	// slowWriteAfter is half of the time that a logout waits for a disk, because it waits for the write under way and then for its own.
	slowWriteAfter = 900 * time.Millisecond
	// slowWritesWithin is the time in which two slow writes cause a warning. A single one may be a pause of the process.
	slowWritesWithin = time.Minute
)

// slowWrites has the Instant.Mono at which each of the last two slow writes ended, or zero.
type slowWrites struct{ earlier, last time.Duration }

// noteWriteTime takes the Instant.Mono at which the writer began the saves that it has just written.
func (n *Node) noteWriteTime(began time.Duration) {
	now := n.cfg.Clock().Mono
	if now-began < slowWriteAfter {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.diskState.slow = slowWrites{earlier: n.diskState.slow.last, last: now}
}

func (w slowWrites) warnings(now time.Duration) []warning.Warning {
	if w.earlier == 0 || now-w.earlier >= slowWritesWithin {
		return nil
	}
	return []warning.Warning{warning.DiskSlow.With()}
}
