package replica

import (
	"container/heap"
	"time"
)

// expiryHeap orders records by dueAt, which may be earlier than the end of the session, never later: an access moves
// only the end, and the record is scheduled again when its turn comes.
type expiryHeap struct{ *recordTable }

// Len implements heap.Interface.
func (h expiryHeap) Len() int { return len(h.due) }

// Less implements heap.Interface.
func (h expiryHeap) Less(i, j int) bool { return h.dueAt(i) < h.dueAt(j) }

// dueAt returns when the record at an index of the heap is due.
func (h expiryHeap) dueAt(i int) time.Duration {
	if r := h.all[h.due[i]]; r != nil {
		return r.dueAt
	}
	return h.offHeap[h.due[i]].dueAt
}

// Swap implements heap.Interface.
func (h expiryHeap) Swap(i, j int) {
	h.due[i], h.due[j] = h.due[j], h.due[i]
	h.stands(i)
	h.stands(j)
}

// stands stores a record's heap index in the record.
func (h expiryHeap) stands(i int) {
	if r := h.all[h.due[i]]; r != nil {
		r.heapIndex = int32(i)
	} else {
		h.offHeap[h.due[i]].heapIndex = int32(i)
	}
}

// Push implements heap.Interface.
func (h expiryHeap) Push(x any) {
	r := x.(*record)
	n := h.number(r)
	r.heapIndex = int32(len(h.due))
	h.due = append(h.due, n)
}

// Pop implements heap.Interface.
func (h expiryHeap) Pop() any {
	last := len(h.due) - 1
	n := h.due[last]
	h.due = h.due[:last]
	r := h.at(n)
	r.leaveHeap(n)
	return r
}

// schedule adds r, or moves it forward if due is earlier than before.
func (h expiryHeap) schedule(r *record, due time.Duration) {
	if r.heapIndex >= 0 {
		if due < r.dueAt {
			r.dueAt = due
			heap.Fix(h, int(r.heapIndex))
		}
		return
	}
	r.dueAt = due
	heap.Push(h, r)
}

// advance is schedule for the record with a number, which may be off-heap and stays there.
func (h expiryHeap) advance(n recordNumber, due time.Duration) {
	if r := h.all[n]; r != nil {
		h.schedule(r, due)
	} else if z := &h.offHeap[n]; due < z.dueAt {
		z.dueAt = due
		heap.Fix(h, int(z.heapIndex))
	}
}

// advanceAll makes every record due at the given time at the latest, which keeps their order.
func (h expiryHeap) advanceAll(due time.Duration) {
	for _, n := range h.due {
		if r := h.all[n]; r != nil {
			r.dueAt = min(r.dueAt, due)
		} else {
			h.offHeap[n].dueAt = min(h.offHeap[n].dueAt, due)
		}
	}
}

// remove removes r, if it is there.
func (h expiryHeap) remove(r *record) {
	if r.heapIndex >= 0 {
		heap.Remove(h, int(r.heapIndex))
	}
}

// isDue reports whether a record is due at now.
func (h expiryHeap) isDue(now time.Duration) bool {
	return len(h.due) > 0 && h.dueAt(0) <= now
}

// next removes and returns the first record that is due at now, or nil.
func (h expiryHeap) next(now time.Duration) *record {
	if !h.isDue(now) {
		return nil
	}
	return heap.Pop(h).(*record)
}
