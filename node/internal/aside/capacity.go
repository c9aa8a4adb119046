package aside

import "time"

const (
	// busyFor is how long a node counts as busy after it has shed requests. Without that delay, the return of the member that was set aside
	// would end the overload, and the member would be set aside again at once.
	busyFor = time.Minute

	// fullFrom is the share of its memory from which a node accepts no copies.
	fullFrom = 0.9
	// plannedMax is the share of its memory that a node may expect to use without the blamed member. It is below fullFrom, because slots
	// differ in size.
	plannedMax = 0.85
)

// Load describes a node's use of its resources.
type Load struct {
	IsShedding  bool    // IsShedding means that the node refuses requests for lack of CPU time.
	MemoryShare float64 // MemoryShare is the part of the memory limit that is in use, and cannot be left to a disk.
	SlotShare   float64 // SlotShare is the part of all slots that the node holds. It may include those of a member that has just failed.
	Remaining   int     // Remaining counts the members that would have slots without the ill one.
	Copies      int     // Copies is how many copies each slot should have.
	IsOneAside  bool
}

// Capacity judges whether a node can take a share of another member's slots. The zero value is ready for use.
type Capacity struct {
	busyUntil time.Duration
}

// IsReached returns [Opinion.IsAtCapacity]. Call it about once a second, with a reading of a monotonic clock.
func (c *Capacity) IsReached(now time.Duration, l Load) bool {
	if l.IsShedding {
		c.busyUntil = now + busyFor
	}
	return now < c.busyUntil || l.lacksMemory()
}

func (l Load) lacksMemory() bool {
	if l.IsOneAside {
		return l.MemoryShare >= fullFrom
	}
	growth := 1.0
	if l.SlotShare > 0 && l.Remaining > 0 {
		plannedShare := float64(min(l.Copies, l.Remaining)) / float64(l.Remaining)
		growth = max(plannedShare/l.SlotShare, 1)
	}
	return l.MemoryShare*growth > plannedMax
}
