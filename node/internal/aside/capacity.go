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
	Members     int     // Members counts the members that have slots now. One that is set aside has none.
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
	if l.IsOneAside || l.Members < 2 {
		return l.MemoryShare >= fullFrom
	}
	growth := l.slotShare(l.Members-1) / l.slotShare(l.Members)
	return l.MemoryShare*growth > plannedMax
}

// slotShare returns the part of all slots of which each of so many members has a copy.
func (l Load) slotShare(members int) float64 {
	return float64(min(l.Copies, members)) / float64(members)
}
