package replica

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/sessnode/sessnode/internal/model"
)

// dump describes everything that a replica knows of its sessions.
func dump(s *Slot) string {
	out := ""
	for _, r := range s.held() {
		out += describe(cmp.Or(s.records.look(r.key()), r).view())
	}
	return out
}

// sorted returns every record in the order of keys.
func (s *records) sorted() []*record {
	return slices.SortedFunc(s.all(), func(a, b *record) int { return model.CompareKeys(a.key(), b.key()) })
}

func describe(v *Session) string {
	out := fmt.Sprintf("%s ending %d until %d stamp %v touched %v born %v settings %v:", v.Key.ID, v.Ending, v.Until, v.Stamp, v.Touched, v.Born, v.Settings)
	out += fmt.Sprintf(" (%v at %d)", v.Reason, v.EndedAt)
	for _, a := range v.Attrs {
		out += fmt.Sprintf(" %s=%s@%v,%v", a.Name, a.Value, a.Stamp, a.Deleted)
	}
	return out + "\n"
}

// check reports a violated invariant of a slot.
func check(s *Slot) error {
	open, size := 0, 0
	for i, item := range s.tail.items {
		if want := s.tail.first() + uint64(i); item.entry.Seq != want {
			return fmt.Errorf("tail entry %d has number %d, want %d", i, item.entry.Seq, want)
		}
		size += item.sizeBytes
		if item.pending {
			open++
		}
	}
	switch {
	case open != s.tail.pending || size != s.tail.sizeBytes:
		return fmt.Errorf("tail counts %d open, %d bytes; has %d, %d", s.tail.pending, s.tail.sizeBytes, open, size)
	case s.tail.committed > s.tail.head:
		return fmt.Errorf("committed %d past head %d", s.tail.committed, s.tail.head)
	case s.requests.check() != nil:
		return s.requests.check()
	case s.upkeep.expiry.Len() != s.records.len():
		return fmt.Errorf("%d records, %d of them scheduled", s.records.len(), s.upkeep.expiry.Len())
	}
	for key, l := range s.primary.locks {
		if l.dueAt() < s.primary.locksDueAt {
			return fmt.Errorf("the lock of %v changes at %v, no lock is looked at before %v", key, l.dueAt(), s.primary.locksDueAt)
		}
	}
	for _, f := range s.primary.followers {
		if f.acked > f.sent || f.sent > s.tail.head {
			return fmt.Errorf("follower %v: acked %d, sent %d, head %d", f.boot, f.acked, f.sent, s.tail.head)
		}
	}
	if s.cfg.Memory == nil {
		if err := checkMemory(s); err != nil {
			return err
		}
	}
	if err := checkSorted(s); err != nil {
		return err
	}
	if err := checkKeyCounts(s); err != nil {
		return err
	}
	if err := checkQueues(s); err != nil {
		return err
	}
	return checkRecords(s)
}

func checkRecords(s *Slot) error {
	t, sleepers := s.records.table, 0
	for i, n := range t.due {
		says, key := int32(-1), t.key(n)
		switch r := t.all[n]; {
		case t.isOffHeap(n):
			says = t.offHeap[n].heapIndex
			sleepers++
			if v := t.look(n).view(); t.offHeap[n].fingerprint != model.Fingerprint(v) || t.offHeap[n].isLive() != model.IsLive(v) {
				return fmt.Errorf("sleeper %+v has the session %s", t.offHeap[n], describe(v))
			}
		case r != nil:
			says = r.heapIndex
		}
		if int(says) != i || s.records.number(key) != n {
			return fmt.Errorf("record %v stands at %d and says %d", key, i, says)
		}
	}
	if s.cfg.Memory == nil && t.arena.Len() != sleepers {
		return fmt.Errorf("%d records sleep, the arena has %d", sleepers, t.arena.Len())
	}
	for _, r := range s.records.sorted() {
		v := r.view()
		if v == nil {
			return fmt.Errorf("a record that stands at %d is empty", r.heapIndex)
		}
		if err := checkPacked(v); err != nil {
			return err
		}
		if r.accessed < v.Accessed {
			return fmt.Errorf("record %v: accessed %v, newest %v", v.Key, r.accessed, v.Accessed)
		}
		if r.versions == nil {
			continue
		}
		if len(r.pending) == 0 && r.newest != r.durable {
			return fmt.Errorf("record %v has nothing pending and a version that reads do not see", r.key())
		}
		for _, seq := range r.pending {
			if item := s.tail.at(seq); item == nil || !item.pending {
				return fmt.Errorf("record %v waits for entry %d, which is not open", r.key(), seq)
			}
		}
	}
	return nil
}

// checkPacked packs and unpacks a session.
func checkPacked(want *Session) error {
	got := (&record{packed: pack(want)}).view()
	if same := *want; !slices.EqualFunc(got.Attrs, want.Attrs, sameAttr) {
		return fmt.Errorf("packed %s, unpacked %s", describe(want), describe(got))
	} else if same = *model.WithAttrs(&same, got.Attrs); !reflect.DeepEqual(*got, same) {
		return fmt.Errorf("packed %+v, unpacked %+v", *want, *got)
	}
	return nil
}

func sameAttr(a, b *Attr) bool {
	return a.Name == b.Name && bytes.Equal(a.Value, b.Value) && a.Stamp == b.Stamp && a.Deleted == b.Deleted
}
