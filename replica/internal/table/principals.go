package table

import (
	"slices"

	"github.com/sessnode/sessnode/replica/internal/hashindex"
)

// Principals finds the slots of a node in which a principal has sessions, so that a request for them need not search all
// slots. It is guarded by the same lock as the slots. The zero value is empty.
//
// It is a hash table in parts, which grow one at a time: to move a million entries at once would delay all requests.
type Principals struct {
	parts [principalParts]hashindex.Index[slotRef] // parts finds slots by the groups of sortedIndex.
}

const principalParts = 256

// slotRef is a slot's number plus one.
type slotRef uint32

func (p *Principals) part(group uint32) *hashindex.Index[slotRef] {
	return &p.parts[group&groupHash/((groupHash+1)/principalParts)]
}

// note updates whether a slot has sessions of a group, after one has come or gone.
func (p *Principals) note(group uint32, t *Table) {
	if p == nil || group&ofPrincipal == 0 {
		return
	}
	part, ref, has := p.part(group), slotRef(t.slot+1), t.sorted.has(group)
	known := part.Find(uint64(group), func(other slotRef) bool { return other == ref }) != 0
	switch {
	case has && !known:
		part.Add(uint64(group), ref)
	case !has && known:
		part.Remove(uint64(group), ref)
	}
}

// leave removes a slot that is about to be dropped.
func (p *Principals) leave(t *Table) {
	if p == nil {
		return
	}
	last := uint32(0)
	for _, b := range t.sorted.blocks {
		for i := range b {
			if group := b[i].group; group != last && group&ofPrincipal != 0 {
				p.part(group).Remove(uint64(group), slotRef(t.slot+1))
				last = group
			}
		}
	}
}

// Slots returns the slots in which a principal of an application may have sessions, ascending. There are none in any
// other.
func (p *Principals) Slots(app, principal string) (slots []uint32) {
	group := groupOf(app, []byte(principal))
	p.part(group).Find(uint64(group), func(ref slotRef) bool {
		slots = append(slots, uint32(ref)-1)
		return false
	})
	slices.Sort(slots)
	return slots
}
