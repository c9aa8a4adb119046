package chaos

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/sessnode/sessnode/replica"
)

// slotCounts counts calls by the slot of their session, to find the busiest primary.
type slotCounts struct {
	slots int

	mu     sync.Mutex // guards the rest
	counts map[uint32]int
	ids    map[uint32]string // one session of each slot
}

func newSlotCounts(slots int) *slotCounts {
	return &slotCounts{slots: slots, counts: make(map[uint32]int), ids: make(map[uint32]string)}
}

// count counts a call, and returns its slot.
func (c *slotCounts) count(id string) uint32 {
	slot := replica.SlotOf(id, c.slots)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[slot]++
	c.ids[slot] = id
	return slot
}

// busiest returns one session of each slot that had calls, the busiest slot first, and resets the counts.
func (c *slotCounts) busiest() (ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	slots := slices.SortedFunc(maps.Keys(c.counts), func(a, b uint32) int {
		return cmp.Or(cmp.Compare(c.counts[b], c.counts[a]), cmp.Compare(a, b))
	})
	for _, slot := range slots {
		ids = append(ids, c.ids[slot])
	}
	clear(c.counts)
	clear(c.ids)
	return ids
}
