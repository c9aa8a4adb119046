package replica

import (
	"iter"
	"strings"
)

const (
	// surveyCostMax bounds one step of a survey to a few hundred microseconds. A record costs one, and one more for every
	// surveyBytesPerCost bytes that must be decoded.
	surveyCostMax      = 1024
	surveyBytesPerCost = 1024
)

// Survey visits the newest versions of the slot's sessions from a position on, for a bounded time or until visit returns false. It returns
// the position to continue from, or 0 after the last. A survey begins at 0, and meets every session that exists throughout once, unless
// the slot's assignment changes. It leaves out compact tombstones, and changes nothing: packed sessions stay where they are.
//
// A session that has reached its end is shown as Expired, and Touched is the last use that this node knows of, replicated or not. The
// session and its memory are valid only during the call.
func (s *Slot) Survey(now Instant, from int, visit func(*Session) bool) (next int) {
	var space, shown Session
	var offHeap record
	var buffer []byte
	table := s.records.table
	for cost, more := 0, true; from < len(table.all); from++ {
		if cost++; cost > surveyCostMax || !more {
			return from
		}
		r := table.onHeap(recordNumber(from))
		if table.isOffHeap(recordNumber(from)) {
			z := &table.offHeap[from]
			value := table.arena.Read(z.packed, buffer)
			for len(value) == len(buffer) { // it may be cut off
				buffer = make([]byte, max(packedSpace, 4*len(buffer)))
				value = table.arena.Read(z.packed, buffer)
			}
			r, offHeap.packed, offHeap.accessed = &offHeap, sharing(value), z.accessed
		} else if r == nil {
			continue
		}
		if r.versions == nil {
			cost += len(r.packed) / surveyBytesPerCost
		}
		v := r.viewIn(&space)
		if v == nil || v.Key.InQueue() {
			continue
		}
		shown = *v
		s.showTimes(&shown, r.accessed)
		if r.accessed > v.Accessed {
			shown.Touched.Clock = max(v.Touched.Clock, clockAt(now.wallAt(r.accessed)))
		}
		if s.isVersionExpired(now, r, v) {
			shown.Ending = Expired
		}
		more = visit(&shown)
	}
	return 0
}

// Apps yields the applications that have live sessions or compact tombstones in the slot, some more than once.
// It visits one session of each.
func (s *Slot) Apps() iter.Seq[string] {
	return func(yield func(string) bool) {
		for group := ofApp; ; group++ {
			i, j := s.sorted.seek(group, "")
			if i == len(s.sorted.blocks) || s.sorted.blocks[i][j].group&ofApp == 0 {
				break
			}
			first := s.sorted.blocks[i][j]
			if key := s.records.table.key(first.record); !key.InQueue() && !yield(strings.Clone(key.App)) {
				return
			}
			group = first.group
		}
		for _, o := range s.tombstones.origins {
			if !(Key{App: o.app}).InQueue() && !yield(o.app) {
				return
			}
		}
	}
}
