package replica

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"
)

func TestStatusOfEveryCommit(t *testing.T) {
	long := strings.Repeat("x", IDLenMax+1)
	for _, tc := range []struct {
		name   string
		commit *Commit
		want   Status
	}{
		{"create", create("new", "a", "1"), StatusOK},
		{"create what lives", create("live"), StatusExists},
		{"create what was destroyed", create("dead"), StatusDestroyed},
		{"create what expired", create("expired"), StatusOK},
		{"set", set("live", "a", "2"), StatusOK},
		{"set in nothing", set("new", "a", "2"), StatusNotFound},
		{"set in destroyed", set("dead", "a", "2"), StatusDestroyed},
		{"set in expired", set("expired", "a", "2"), StatusExpired},
		{"touch", set("live"), StatusOK},
		{"touch nothing", set("new"), StatusNotFound},
		{"touch destroyed", set("dead"), StatusDestroyed},
		{"destroy", destroy("live"), StatusOK},
		{"destroy nothing", destroy("new"), StatusOK},
		{"destroy destroyed", destroy("dead"), StatusOK},
		{"destroy expired", destroy("expired"), StatusOK},
		{"destroy and set", &Commit{Key: key("live"), Destroy: true, Changes: []Change{{Name: "a"}}}, StatusBadRequest},
		{"destroy if", &Commit{Key: key("live"), Destroy: true, If: Stamp{Clock: 1, Boot: 1}}, StatusBadRequest},
		{"create if", &Commit{Key: key("new"), Create: true, If: Stamp{Clock: 1, Boot: 1}}, StatusBadRequest},
		{"set if changed", &Commit{Key: key("live"), If: Stamp{Clock: 1, Boot: 1}, Changes: []Change{{Name: "a"}}}, StatusChanged},
		{"renew", &Commit{Key: key("live"), Renew: "other"}, StatusOK},
		{"renew nothing", &Commit{Key: key("new"), Renew: "other"}, StatusNotFound},
		{"renew into what lives", &Commit{Key: key("live"), Renew: "live2"}, StatusExists},
		{"renew into what is dead", &Commit{Key: key("live"), Renew: "dead"}, StatusExists},
		{"renew into itself", &Commit{Key: key("live"), Renew: "live"}, StatusBadRequest},
		{"renew and create", &Commit{Key: key("new"), Create: true, Renew: "other"}, StatusBadRequest},
		{"renew into a long id", &Commit{Key: key("live"), Renew: long}, StatusTooLarge},
		{"no application", &Commit{Key: Key{App: "", ID: "x"}, Create: true}, StatusBadRequest},
		{"no id", create(""), StatusBadRequest},
		{"long id", create(long), StatusTooLarge},
		{"longest id", create(long[1:]), StatusOK},
		{"long application", &Commit{Key: Key{App: long, ID: "x"}, Create: true}, StatusTooLarge},
		{"unknown durability", &Commit{Key: key("live"), Durability: 4}, StatusBadRequest},
		{"negative idle", &Commit{Key: key("live"), Configure: true, Idle: -1}, StatusBadRequest},
		{"negative lifetime", &Commit{Key: key("live"), Configure: true, Lifetime: -1}, StatusBadRequest},
		{"short idle", &Commit{Key: key("live"), Configure: true, Idle: time.Second - 1}, StatusBadRequest},
		{"shortest idle", &Commit{Key: key("live"), Configure: true, Idle: time.Second}, StatusOK},
		{"longest idle", &Commit{Key: key("live"), Configure: true, Idle: math.MaxInt64}, StatusOK},
		{"longest lifetime", &Commit{Key: key("live"), Configure: true, Lifetime: time.Hour}, StatusOK},
		{"longer lifetime", &Commit{Key: key("live"), Configure: true, Lifetime: time.Hour + 1}, StatusTooLarge},
		{"no not-after", &Commit{Key: key("live"), NotAfter: -1}, StatusBadRequest},
		{"latest not-after", &Commit{Key: key("live"), NotAfter: testWall + 60_500}, StatusOK},
		{"later not-after", &Commit{Key: key("live"), NotAfter: testWall + 60_501}, StatusBadRequest},
		{"earliest not-after", &Commit{Key: key("live"), NotAfter: testWall - 500}, StatusOK},
		{"earlier not-after", &Commit{Key: key("live"), NotAfter: testWall - 501}, StatusTooLate},
		{"longest name", set("live", "12345", ""), StatusOK},
		{"longer name", set("live", "123456", ""), StatusTooLarge},
		{"no name", set("live", "", "x"), StatusBadRequest},
		{"name twice", set("live", "a", "1", "a", "2"), StatusBadRequest},
		{"delete with a value", &Commit{Key: key("live"), Changes: []Change{{Name: "a", Value: []byte("x"), Delete: true}}}, StatusBadRequest},
		{"delete", &Commit{Key: key("live"), Changes: []Change{{Name: "a", Delete: true}}}, StatusOK},
		{"most bytes", set("live", "a", strings.Repeat("x", 19)), StatusOK},
		{"more bytes", set("live", "a", strings.Repeat("x", 20)), StatusTooLarge},
		{"most attributes", set("live", "b", "", "c", ""), StatusOK},
		{"more attributes", set("live", "b", "", "c", "", "d", ""), StatusTooMany},
		{"more changes", set("live", "a", "", "b", "", "c", "", "d", ""), StatusTooMany},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t, 1, smallLimits)
			r.now.Wall -= 7_000
			r.must(&Commit{Key: key("expired"), Create: true, Idle: time.Second})
			r.pass(7 * time.Second)
			r.run()
			r.must(create("live", "a", "1"))
			r.must(create("live2"))
			r.must(create("dead"))
			r.must(destroy("dead"))
			if got := r.commit(tc.commit); got.Status != tc.want {
				t.Errorf("got %v (%s), want %v", got.Status, got.Detail, tc.want)
			}
			for b, s := range r.nodes {
				if err := check(s); err != nil {
					t.Errorf("boot %v: %v", b, err)
				}
			}
			if got, want := dump(r.slot(2)), dump(r.slot(1)); got != want {
				t.Errorf("backup has\n%sprimary\n%s", got, want)
			}
		})
	}
}

func TestManyNamesAreComparedToo(t *testing.T) {
	r := newRig(t, 0, nil)
	c := create("s")
	for i := range 100 {
		c.Changes = append(c.Changes, Change{Name: fmt.Sprint(i * 37 % 100)})
	}
	r.must(c)
	again := set("s")
	again.Changes = append(append(again.Changes, c.Changes...), Change{Name: "50"})
	if got := r.commit(again); got.Status != StatusBadRequest {
		t.Errorf("a name twice among 101: got %v", got.Status)
	}
}

func TestLoadStatuses(t *testing.T) {
	r := newRig(t, 1, nil)
	stamp := r.must(create("s", "a", "1", "b", "2")).Stamp
	r.must(create("dead"))
	r.must(destroy("dead"))
	if got := r.load(&Load{Key: key("nothing")}); got.Status != StatusNotFound {
		t.Errorf("unknown: got %v", got.Status)
	}
	if got := r.load(&Load{Key: key("dead")}); got.Status != StatusDestroyed {
		t.Errorf("destroyed: got %v", got.Status)
	}
	if got := r.load(&Load{Key: key("s"), Known: stamp}); got.Status != StatusOK || got.Session != nil {
		t.Errorf("unchanged: got %+v", got)
	}
	r.must(&Commit{Key: key("s"), Changes: []Change{{Name: "a", Delete: true}}})
	got := r.load(&Load{Key: key("s"), Known: stamp})
	if got.Session == nil || len(got.Session.Attrs) != 1 || got.Session.Attrs[0].Name != "b" {
		t.Errorf("after a deletion: got %+v", got.Session)
	}
}

func TestPendingIsInvisible(t *testing.T) {
	r := newRig(t, 2, nil)
	r.must(create("s", "a", "old"))
	stamp := r.load(&Load{Key: key("s")}).Stamp
	first := r.send(set("s", "a", "new"))
	creating := r.send(create("c"))

	if got, _ := r.result(r.read(&Load{Key: key("s")})).Session.Get("a"); string(got) != "old" {
		t.Errorf("read %q before it was durable", got)
	}
	r.wantStatus(r.read(&Load{Key: key("c")}), StatusNotFound)
	if got := r.result(r.send(set("s"))); got.Stamp != stamp {
		t.Errorf("a touch tells the stamp %v of a pending commit, want %v", got.Stamp, stamp)
	}
	r.wantStatus(r.send(set("c")), StatusNotFound)
	changed := r.send(&Commit{Key: key("s"), If: stamp, Changes: []Change{{Name: "b"}}})
	exists := r.send(create("c"))
	destroyed := r.send(destroy("s"))
	late := r.send(set("s", "a", "late"))
	for _, token := range []Token{first, creating, changed, exists, destroyed, late} {
		r.pending(token)
	}
	r.run()
	r.wantStatus(first, StatusOK)
	r.wantStatus(creating, StatusOK)
	r.wantStatus(changed, StatusChanged)
	r.wantStatus(exists, StatusExists)
	r.wantStatus(destroyed, StatusOK)
	r.wantStatus(late, StatusDestroyed)
}

func TestWaitingRefusalsAreBounded(t *testing.T) {
	r := newRig(t, 1, nil)
	c := create("s")
	c.Request = RequestID{1, 1}
	r.send(c)
	for range waitersMax {
		r.pending(r.send(create("s")))
	}
	r.wantStatus(r.send(create("s")), StatusOverloaded)
	for range waitersMax - 1 {
		r.pending(r.send(c))
	}
	r.wantStatus(r.send(c), StatusOverloaded)
}

func TestDurability(t *testing.T) {
	for _, tc := range []struct {
		durability Durability
		minCopies  int
		acks       int // of two backups, before the answer
	}{
		{DurableAll, 1, 2}, {DurableOne, 1, 1}, {DurableNone, 1, 0},
		{DurableAll, 3, 2}, {DurableOne, 3, 2}, {DurableNone, 2, 1}, {DurableNone, 3, 2},
	} {
		t.Run(fmt.Sprint(tc.durability, tc.minCopies), func(t *testing.T) {
			r := newRig(t, 2, func(c *Config) { c.MinCopies = tc.minCopies })
			token := r.send(&Commit{Key: key("s"), Create: true, Durability: tc.durability})
			updates := r.inFlight
			r.inFlight = nil
			for i := range tc.acks {
				r.pending(token)
				r.deliver(updates[i])
				r.run()
			}
			if got := r.result(token); got.Status != StatusOK || got.Copies != tc.acks+1 {
				t.Errorf("got %v with %d copies, want ok with %d", got.Status, got.Copies, tc.acks+1)
			}
		})
	}
}

func TestLowDurabilityWaitsForEarlierCommitsOfItsSession(t *testing.T) {
	r := newRig(t, 1, nil)
	r.must(create("s", "a", "0"))
	all := r.send(set("s", "a", "1"))
	none := r.send(&Commit{Key: key("s"), Durability: DurableNone, Changes: []Change{{Name: "b"}}})
	other := r.send(&Commit{Key: key("o"), Create: true, Durability: DurableNone})
	r.pending(all)
	r.pending(none)
	r.wantStatus(other, StatusOK)
	r.run()
	r.wantStatus(none, StatusOK)
}

func TestFewerCopiesThanTheLeast(t *testing.T) {
	r := newRig(t, 1, func(c *Config) { c.MinCopies = 2 })
	r.must(create("s"))
	c := set("s", "a", "1")
	c.Request = RequestID{1, 1}
	open := r.send(c)
	ending := r.send(destroy("other"))
	r.lose(0)
	r.reclaim(1)
	r.wantStatus(open, StatusNotEnoughCopies)
	r.wantStatus(ending, StatusOK)
	r.wantStatus(r.send(c), StatusNotEnoughCopies) // the retry of a commit that one node has
	r.wantStatus(r.send(set("s", "a", "2")), StatusNotEnoughCopies)
	if got, _ := r.slot(1).table.Edit(key("s")).Newest.Get("a"); string(got) != "1" {
		t.Errorf("a commit that was refused beforehand wrote %q", got)
	}
	r.wantStatus(r.send(destroy("s")), StatusOK)
	if got, _ := r.slot(1).table.Edit(key("other")).Durable.Get("a"); got != nil {
		t.Error("the destroyed session lives")
	}
}

func TestSlotIsFull(t *testing.T) {
	r := newRig(t, 0, smallLimits)
	fill := func(c func(id string) *Commit) (taken int) {
		for i := range 20 * tombsPerRecord {
			if res := r.commit(c(fmt.Sprint(i))); res.Status == StatusOverCapacity {
				return taken
			}
			taken++
		}
		t.Fatalf("%d sessions or ends in a slot for 12", taken)
		return 0
	}
	fill(func(id string) *Commit { return destroy("stray" + id) })
	if got := r.primary().table.Weight(); got > 6 {
		t.Errorf("ends of unknown sessions take %d of 12 places, want half at most", got)
	}
	if got := fill(func(id string) *Commit { return create(id) }); got < 6 {
		t.Errorf("%d sessions fit beside them, want 6 at least", got)
	}
	r.wantStatus(r.send(&Commit{Key: key("0"), Renew: "new"}), StatusOverCapacity)
	r.wantStatus(r.send(set("0", "a", "1")), StatusOK)
	r.wantStatus(r.send(destroy("0")), StatusOK)
	if got := r.primary().table.Weight(); got > 12 {
		t.Errorf("%d places taken, limit 12", got)
	}
}

func TestLogIsFull(t *testing.T) {
	r := newRig(t, 1, smallLimits)
	r.must(&Commit{Key: key("s"), Create: true, Idle: time.Second})
	r.must(&Commit{Key: key("idle"), Create: true, Idle: time.Minute})
	for i := range 4 {
		r.pending(r.send(create(fmt.Sprint(i))))
	}
	r.wantStatus(r.send(create("5")), StatusOverloaded)
	r.advance(2 * time.Second)
	r.wantStatus(r.read(&Load{Key: key("s")}), StatusOverloaded) // expired, and the log has no room for the expiry
	r.advance(20 * time.Second)
	r.wantStatus(r.read(&Load{Key: key("idle")}), StatusOverloaded) // nor for the access
	r.tick()
	if got := len(r.primary().tail.items); got != 4 {
		t.Errorf("the log has %d entries, limit 4", got)
	}
	r.run()
	r.pass(2 * time.Second)
	r.run()
	r.wantStatus(r.read(&Load{Key: key("s")}), StatusExpired)
	r.must(create("5"))
}

func TestRequestsAreFull(t *testing.T) {
	r := newRig(t, 0, func(c *Config) { c.Limits.RequestsMax = 2 })
	for i := range uint64(2) {
		c := create(fmt.Sprint(i))
		c.Request = RequestID{1, i + 1}
		r.must(c)
	}
	r.wantStatus(r.send(create("x")), StatusOverloaded)
	r.pass(32 * time.Second)
	r.wantStatus(r.send(create("x")), StatusOK)
}

func TestRenew(t *testing.T) {
	r := newRig(t, 2, nil)
	r.must(create("old", "a", "1"))
	r.advance(time.Hour)
	c := &Commit{Key: key("old"), Renew: "new", Changes: []Change{{Name: "user", Value: []byte("u")}}, Request: RequestID{1, 1}}
	first := r.must(c)
	if got := r.result(r.send(c)); got.Stamp != first.Stamp || got.Copies != 3 || got.Status != StatusOK {
		t.Errorf("retry: got %+v, want %+v", got, first)
	}
	r.wantStatus(r.send(set("old", "a", "2")), StatusDestroyed)
	r.wantStatus(r.read(&Load{Key: key("old")}), StatusDestroyed)
	if got := r.load(&Load{Key: key("new")}); len(got.Session.Attrs) != 2 || got.Session.Stamp != first.Stamp {
		t.Errorf("renewed session: %+v", got.Session)
	}
	r.reclaim(2, 3)
	r.run()
	r.step(1, func(s *Slot, fx *Effects) { s.Drop() })
	if got := r.result(r.send(c)); got.Stamp != first.Stamp || got.Copies != 2 || got.Status != StatusOK {
		t.Errorf("retry at the promoted backup: got %+v, want %+v", got, first)
	}
	c.Key = key("new")
	r.wantStatus(r.send(c), StatusBadRequest) // the id was used for another session
}

// Every use may move the end of a session; nothing moves the end of a tombstone.
func TestUseProlongsASessionAndNoTombstone(t *testing.T) {
	r := newRig(t, 1, func(c *Config) { c.Limits.LifetimeMax, c.Limits.LifetimeDefault = 2*time.Hour, time.Hour })
	r.must(create("s"))
	r.must(create("d"))
	r.must(destroy("d"))
	until := r.primary().table.Edit(key("d")).Newest.Until
	deadline := func() time.Duration {
		return time.Duration(r.primary().table.Edit(key("s")).Newest.Settings.Deadline-r.now.Wall) * time.Millisecond
	}
	if got := deadline(); got != time.Hour {
		t.Errorf("a session lives for %v, want the default", got)
	}
	for range 5 {
		r.advance(50 * time.Minute)
		r.must(&Commit{Key: key("s"), Configure: true, Lifetime: 2 * time.Hour})
		if got := deadline(); got != 2*time.Hour {
			t.Fatalf("%v left after a use, want two hours", got)
		}
	}
	r.must(&Commit{Key: key("s"), Configure: true})
	if got := deadline(); got != time.Hour {
		t.Errorf("%v left after a use that names no lifetime, want the default", got)
	}
	r.wantStatus(r.send(&Commit{Key: key("s"), Configure: true, Lifetime: 3 * time.Hour}), StatusTooLarge)
	r.must(destroy("d"))
	if got := r.primary().table.Edit(key("d")).Newest.Until; got != until {
		t.Errorf("tombstone until %d, was %d", got, until)
	}
}

// A logout is remembered for the longest lifetime that the session ever had, because a copy elsewhere may not know of a
// shorter one.
func TestTombstoneOutlivesEveryCopy(t *testing.T) {
	r := newRig(t, 1, nil)
	r.must(create("short"))
	r.must(&Commit{Key: key("long"), Create: true, Lifetime: 30 * 24 * time.Hour})
	r.must(&Commit{Key: key("long"), Configure: true, Lifetime: time.Hour})
	for id, want := range map[string]time.Duration{"short": 24 * time.Hour, "long": 30 * 24 * time.Hour, "unknown": 90 * 24 * time.Hour} {
		r.must(destroy(id))
		for b, s := range r.nodes {
			got := time.Duration(s.table.Edit(key(id)).Newest.Until-r.now.Wall) * time.Millisecond
			if got < want || got > want+3*time.Minute {
				t.Errorf("boot %v remembers the end of %q for %v, want %v and a little", b, id, got, want)
			}
		}
	}
}

func TestLogIsFullOfBytes(t *testing.T) {
	r := newRig(t, 1, func(c *Config) { c.Limits.TailBytesMax = 3000 })
	r.pending(r.send(create("a", "x", strings.Repeat("x", 2500))))
	r.pending(r.send(create("b", "x", strings.Repeat("x", 2500))))
	r.wantStatus(r.send(create("c")), StatusOverloaded)
	r.run()
	r.must(create("c"))
}
