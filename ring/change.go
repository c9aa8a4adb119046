package ring

import (
	"fmt"
	"slices"
)

// Change describes the difference between two tables. A copy is one slot on one member.
type Change struct {
	// Slots is the number of slots in both tables.
	Slots int `json:"slots"`
	// MembersBefore and MembersAfter are the numbers of members.
	MembersBefore int `json:"members_before"`
	MembersAfter  int `json:"members_after"`
	// Left and Joined are the names that are only in the first or only in the second table, ascending, never nil.
	Left   []string `json:"left"`
	Joined []string `json:"joined"`
	// CopiesMoved is the number of copies to transfer: those in the second table that the first does not have.
	CopiesMoved int `json:"copies_moved"`
	// CopiesMovedMinimum is a lower bound for CopiesMoved, given how many copies the new members get. It is the greater of two
	// numbers: the copies on new members, and the copies that must be replaced because their member left. One transfer can
	// serve both purposes, so the bound is not the sum. Invariant: CopiesMovedMinimum <= CopiesMoved.
	CopiesMovedMinimum int `json:"copies_moved_minimum"`
	// PrimariesMoved is the number of slots whose primary changes.
	PrimariesMoved int `json:"primaries_moved"`
	// HeirsWithCopy is the share, 0 to 1, of the slots whose primary left and whose new primary already had a copy; 1 if no
	// primary left.
	HeirsWithCopy float64 `json:"heirs_with_copy"`
	// LoadMaxOverMean is the greatest number of primaries on one member of the second table, divided by the mean.
	LoadMaxOverMean float64 `json:"load_max_over_mean"`
	// Members has an entry for every member of either table, ascending by name.
	Members []MemberLoad `json:"members"`
	// Moves has an entry for every slot with a copy to transfer, ascending by slot, never nil.
	Moves []Move `json:"moves"`
}

// Move is a slot with at least one copy to transfer.
type Move struct {
	// Slot is the slot's number.
	Slot int `json:"slot"`
	// Before and After are the slot's replicas, primary first. They belong to the compared tables and must not be modified.
	Before []string `json:"before"`
	After  []string `json:"after"`
}

// Compare returns the difference between two tables. It panics if they have different numbers of slots, which cannot happen in one
// cluster.
func Compare(before, after *Table) Change {
	if before.Slots() != after.Slots() {
		panic(fmt.Sprintf("ring: BUG: compare of %d slots with %d", before.Slots(), after.Slots()))
	}
	c := Change{
		Slots:              before.Slots(),
		MembersBefore:      len(before.members),
		MembersAfter:       len(after.members),
		Left:               namesOnlyIn(before, after),
		Joined:             namesOnlyIn(after, before),
		CopiesMovedMinimum: copiesMovedMinimum(before, after),
		Members:            memberLoads(before, after),
		LoadMaxOverMean:    loadMaxOverMean(after),
		Moves:              []Move{},
	}
	promoted, promotedWithCopy := 0, 0
	for slot, was := range before.replicas {
		is := after.replicas[slot]
		if received := len(is) - common(was, is); received > 0 {
			c.CopiesMoved += received
			c.Moves = append(c.Moves, Move{Slot: slot, Before: was, After: is})
		}
		if was[0] != is[0] {
			c.PrimariesMoved++
		}
		if !after.hasMember(was[0]) {
			promoted++
			promotedWithCopy += common(was, is[:1])
		}
	}
	c.HeirsWithCopy = 1
	if promoted > 0 {
		c.HeirsWithCopy = float64(promotedWithCopy) / float64(promoted)
	}
	return c
}

// MovedOverMinimum returns CopiesMoved divided by CopiesMovedMinimum, which is at least 1. It is 1 if both are zero, and +Inf if
// only the minimum is zero.
func (c Change) MovedOverMinimum() float64 {
	if c.CopiesMoved == c.CopiesMovedMinimum {
		return 1
	}
	return float64(c.CopiesMoved) / float64(c.CopiesMovedMinimum)
}

// copiesMovedMinimum computes Change.CopiesMovedMinimum. A slot lacks the copies whose member left, and those for which there were
// too few members before, as far as the second table has them.
func copiesMovedMinimum(before, after *Table) int {
	lacking, joined := 0, 0
	for slot, was := range before.replicas {
		survivors := 0
		for _, name := range was {
			if after.hasMember(name) {
				survivors++
			}
		}
		is := after.replicas[slot]
		lacking += max(0, len(is)-survivors)
		for _, name := range is {
			if !before.hasMember(name) {
				joined++
			}
		}
	}
	return max(lacking, joined)
}

// namesOnlyIn returns the names of members that are in a but not in b, ascending, never nil.
func namesOnlyIn(a, b *Table) []string {
	names := []string{}
	for _, m := range a.members {
		if !b.hasMember(m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}

// common returns the number of names that are in both lists.
func common(a, b []string) int {
	count := 0
	for _, name := range a {
		if slices.Contains(b, name) {
			count++
		}
	}
	return count
}
