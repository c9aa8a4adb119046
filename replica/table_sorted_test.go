package replica

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// checkSorted compares the index of sessions with a search through all of them.
func checkSorted(s *Slot) error {
	want := map[uint32][]*record{}
	for _, r := range s.records.sorted() {
		for _, group := range groupsOf(r.durableIn(&Session{})) {
			if group != 0 {
				want[group] = append(want[group], r)
			}
		}
	}
	if err := s.sorted.check(want); err != nil {
		return err
	}
	return s.cfg.Principals.check(s, want)
}

// check compares the index of principals with the groups of its only slot.
func (p *Principals) check(s *Slot, want map[uint32][]*record) error {
	if p == nil {
		return nil
	}
	groups := 0
	for group, records := range want {
		if group&ofPrincipal == 0 {
			continue
		}
		v := records[0].durableIn(&Session{})
		principal, _ := v.Get(AttrPrincipal)
		if got := p.Slots(v.Key.App, string(principal)); !slices.Equal(got, []uint32{s.num}) {
			return fmt.Errorf("%s has sessions in slots %v, want %d", principal, got, s.num)
		}
		groups++
	}
	for i := range p.parts {
		groups -= p.parts[i].Len()
	}
	if groups != 0 {
		return fmt.Errorf("%d principals more are known than there are", -groups)
	}
	return nil
}

// check compares an index with the groups that it must have, each in the order of ids.
func (x *sortedIndex) check(want map[uint32][]*record) error {
	entries := 0
	for i, b := range x.blocks {
		if len(b) == 0 || len(b) > sortedBlockMax {
			return fmt.Errorf("block %d of %d has %d entries", i, len(x.blocks), len(b))
		}
		entries += len(b)
	}
	for _, group := range slices.Sorted(maps.Keys(want)) {
		records := want[group]
		if got := slices.Collect(x.from(group, "", false)); !slices.EqualFunc(got, records, func(a, b *record) bool { return a.key() == b.key() }) {
			return fmt.Errorf("group %#x has %d sessions in the index, %d by a search of all", group, len(got), len(records))
		}
		entries -= len(records)
	}
	if entries != 0 {
		return fmt.Errorf("the index has %d entries more than there are", entries)
	}
	return nil
}

// The index lists what was added and not removed, in order, from any id on.
func TestSortedIndex(t *testing.T) {
	for _, order := range []string{"random", "ascending", "descending"} {
		t.Run(order, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 2))
			x := sortedIndex{table: &recordTable{}}
			held := map[uint32][]*record{}
			for i := range 20_000 {
				group, n := uint32(1+i%3), i
				switch order {
				case "random":
					n = random.IntN(1_000_000)
				case "descending":
					n = 20_000 - i
				}
				r := &record{packed: pack(&Session{Key: key(fmt.Sprintf("s%07d", n))}), heapIndex: notNumbered}
				at, there := slices.BinarySearchFunc(held[group], r.key().ID, func(r *record, id string) int { return strings.Compare(r.key().ID, id) })
				if there {
					continue
				}
				x.table.add(r)
				x.add(group, r)
				held[group] = slices.Insert(held[group], at, r)
				if i > 10_000 && i%4 > 0 {
					at := random.IntN(len(held[group]))
					x.remove(group, held[group][at])
					held[group] = slices.Delete(held[group], at, at+1)
				}
			}
			if err := x.check(held); err != nil {
				t.Fatal(err)
			}
			for group, records := range held {
				at := random.IntN(len(records))
				if got := slices.Collect(x.from(group, records[at].key().ID, false)); !slices.Equal(got, records[at:]) {
					t.Errorf("group %d from %v has %d sessions, want %d", group, records[at].key(), len(got), len(records)-at)
				}
				for _, r := range records {
					x.remove(group, r)
				}
			}
			if len(x.blocks) != 0 {
				t.Errorf("%d blocks when all is taken out", len(x.blocks))
			}
		})
	}
}

// Two groups may share a hash and the same id. Each keeps its own entry.
func TestSortedIndexWithEqualHashes(t *testing.T) {
	x := sortedIndex{table: &recordTable{}}
	var records []*record
	for i := range 2 * sortedBlockMax {
		r := &record{packed: pack(&Session{Key: Key{App: fmt.Sprint("app-", i), ID: "same"}})}
		x.table.add(r)
		x.add(1, r)
		records = append(records, r)
	}
	for i, r := range records {
		x.remove(1, r)
		if left := slices.Collect(x.from(1, "", false)); len(left) != len(records)-i-1 || slices.Contains(left, r) {
			t.Fatalf("%d are left when %d of %d were taken out", len(left), i+1, len(records))
		}
	}
}

// BenchmarkList measures one page of a principal's sessions, and one of an application's, from the middle of a slot of
// so many sessions: the node does nothing else meanwhile.
func BenchmarkList(b *testing.B) {
	for _, sessions := range []int{2_000, 100_000} {
		r := newRig(b, 0, func(c *Config) { c.Limits.RequestsMax = 2 * sessions })
		s, fx := r.primary(), &Effects{}
		for i := range sessions {
			c := create(fmt.Sprintf("%016x", uint64(i)*0x9e3779b97f4a7c15), AttrPrincipal, "zoe")
			c.NotAfter, c.Request = r.now.Wall+1000, RequestID{1, uint64(i + 1)}
			s.Commit(r.now, 1, c, fx)
			fx.Reset()
		}
		packAll(s)
		runtime.GC()
		for _, who := range []string{"zoe", ""} {
			b.Run(fmt.Sprintf("sessions=%d/principal=%s", sessions, who), func(b *testing.B) {
				for b.Loop() {
					if ids := s.Listed(r.now, &List{App: testApp, Principal: who, After: "7"}, ListMax); len(ids) != min(ListMax, sessions/2) {
						b.Fatalf("%d ids", len(ids))
					}
				}
			})
		}
	}
}
