package replica

import (
	"testing"

	"github.com/sessnode/sessnode/replica/internal/table"
)

// TestUnsoundMessages: messages that no correct member sends are ignored by every role.
func TestUnsoundMessages(t *testing.T) {
	sound := Session{Key: key("x"), Settings: Settings{Deadline: testWall * 2}}
	with := func(change func(*Session)) []Part {
		v := sound
		change(&v)
		return []Part{{Session: &v}}
	}
	for name, parts := range map[string][]Part{
		"no session":           {{}},
		"no such ending":       with(func(v *Session) { v.Ending = 7 }),
		"clock at its end":     with(func(v *Session) { v.Touched.Clock = 1 << 63 }),
		"stamped after touch":  with(func(v *Session) { v.Stamp.Clock = 5 }),
		"used in the far past": with(func(v *Session) { v.Accessed = table.NeverAccessed }),
		"used in the future":   with(func(v *Session) { v.Accessed = forever }),
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, 1, nil)
			r.slot(2).Update(r.now, &Update{Epoch: 1, Entry: Entry{Seq: 1, Parts: parts}})
			r.slot(2).Update(r.now, &Update{Epoch: 1, Entry: Entry{Seq: 1}})
			r.slot(2).Absorb(r.now, []Entry{{Seq: 1, Parts: parts}, {Seq: 1}})
			r.step(1, func(s *Slot, fx *Effects) { s.Offer(r.now, 7, &Offer{Parts: parts}, fx) })
			r.step(3, func(s *Slot, fx *Effects) { s.Snapshot(r.now, 1, r.claim, &Snapshot{Transfer: 1, Parts: parts}, fx) })
			for b, s := range r.nodes {
				if len(recordsOf(s)) > 0 || s.tail.head > 0 {
					t.Errorf("boot %v took it", b)
				}
			}
		})
	}
}
