package replica

import (
	"fmt"
	"math"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/sessnode/sessnode/internal/model"
)

// A cold session takes no object as long as only its metadata is read.
func TestColdSessionsAreOffHeap(t *testing.T) {
	r := newRig(t, 0, withMemory(1<<30))
	s := r.primary()
	r.must(create("s", "a", "12345678"))
	packAll(s)
	before := s.records.find(key("s"))
	s.coolTo(before, model.Cooled(before.view()), StoredAt{File: 1, Size: 1})
	table, n := s.records.table, s.records.number(key("s"))
	if !table.isOffHeap(n) {
		t.Fatal("the record is awake")
	}
	v := s.find(key("s")).view()
	if !table.isOffHeap(n) || v.Key != key("s") || !v.IsCold() {
		t.Errorf("looking at it found %+v", v)
	}
	movedOnHeap := s.records.find(key("s"))
	if table.isOffHeap(n) || table.number(movedOnHeap) != n || movedOnHeap == before || before.heapIndex != notNumbered {
		t.Errorf("%+v woke as %+v", before, movedOnHeap)
	}
	if err := check(s); err != nil {
		t.Error(err)
	}
	s.forget(s.lookup(key("s")))
	if err := check(s); err != nil || s.records.len() != 0 {
		t.Errorf("%d records are left: %v", s.records.len(), err)
	}
}

// unusedSessions returns a primary with sessions of a given size that were not used for a minute.
func unusedSessions(t *testing.T, count, sizeBytes int) (*rig, *Slot) {
	r := newRig(t, 0, withMemory(1<<30))
	for i := range count {
		c := create(fmt.Sprint("s", i), "a", fmt.Sprintf("%0*d", sizeBytes, i))
		c.NotAfter = r.now.Wall + 1000
		r.primary().Commit(r.now, 1, c, &Effects{})
	}
	tick(r, r.primary(), time.Minute)
	return r, r.primary()
}

func TestUnusedSessionsTakeNoObjects(t *testing.T) {
	const sessions = 10_000
	before := liveHeap()
	r, s := unusedSessions(t, sessions, 1000)
	if got := int(liveHeap().objects) - int(before.objects); got > sessions/10 {
		t.Errorf("%d objects for %d sessions", got, sessions)
	}
	if got := r.cfg.Memory.arena.Len(); got != sessions {
		t.Errorf("%d sessions sleep, want %d", got, sessions)
	}
	if s.Drop(); r.cfg.Memory.arena.Len() != 0 {
		t.Errorf("%d sessions outlast their slot", r.cfg.Memory.arena.Len())
	}
}

// A version that was handed out stays as it is when another session takes its place in the arena.
func TestVersionOfAnOffHeapRecordIsACopy(t *testing.T) {
	r, s := unusedSessions(t, 2, 3)
	v := s.Version(key("s0"))
	r.must(destroy("s0"))
	if got, _ := v.Get("a"); string(got) != "000" || v.Key != key("s0") {
		t.Errorf("%v has %q, want s0 with 000", v.Key, got)
	}
}

func TestFindingAnOffHeapRecordAllocatesNothing(t *testing.T) {
	_, s := unusedSessions(t, 1, 3)
	var n recordNumber
	if got := testing.AllocsPerRun(10, func() { n = s.records.number(key("s0")) }); got > 0 || !s.records.table.isOffHeap(n) {
		t.Fatalf("%v allocations to find record %d", got, n)
	}
	for _, other := range []string{"s", "s1", "s00", strings.Repeat("s0", 200)} {
		if s.records.table.hasKey(n, key(other)) {
			t.Errorf("s0 passes for %s", other)
		}
	}
}

// Expiry wakes a session when it is first due, and finds that it was used since.
func TestRecordMovesBackOffHeap(t *testing.T) {
	r, s := unusedSessions(t, 1, 3)
	s.handleDue(r.now, s.upkeep.expiry.next(math.MaxInt64), &Effects{})
	if s.RestsUntil(r.now) != 0 {
		t.Error("the slot rests, and would get no tick")
	}
	if tick(r, s, time.Second); !s.records.table.isOffHeap(s.records.number(key("s0"))) {
		t.Error("the record is awake")
	}
}

func TestSessionMovesOffHeapOnceItIsSaved(t *testing.T) {
	r, s, _ := savedSession(t)
	r.cfg.Memory.From, r.cfg.Store.Late = 0, true
	r.must(create("late", "a", "1"))
	n := s.records.number(key("late"))
	if tick(r, s, time.Minute); s.records.table.isOffHeap(n) {
		t.Fatal("the record sleeps, and would wake as one that the store has")
	}
	s.Save(r.now.Mono)
	if tick(r, s, time.Second); !s.records.table.isOffHeap(n) {
		t.Error("the record is awake")
	}
}

// What visits all sessions of a slot in one step must not copy their values.
func TestWalksLeaveValuesAlone(t *testing.T) {
	const sessions, sizeBytes = 100, 50_000
	r, s := unusedSessions(t, sessions, sizeBytes)
	for name, walk := range map[string]func(){
		"digest":   func() { s.digest(r.now.Wall) },
		"offer":    func() { s.keys() },
		"transfer": func() { s.keysToSend() },
		"list":     func() { s.Listed(r.now, &List{App: testApp}, ListMax) },
		"list all": func() { s.listAll(r.now, &List{All: true}) },
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		walk()
		runtime.ReadMemStats(&after)
		if got := after.TotalAlloc - before.TotalAlloc; got > sessions*sizeBytes/10 {
			t.Errorf("%s allocates %d bytes", name, got)
		}
	}
}

func TestUpkeepCountsTheBytesThatItCopies(t *testing.T) {
	const sessions, sizeBytes = 100, 100_000
	r, s := unusedSessions(t, sessions, sizeBytes)
	for _, key := range s.keys() {
		s.lookup(key)
	}
	s.cfg.Upkeep = &Upkeep{}
	s.cfg.Upkeep.Begin()
	tick(r, s, 10*time.Second)
	if got := r.cfg.Memory.arena.Len(); got == 0 || got*sizeBytes > 2<<20 {
		t.Errorf("the budget of one step has packed %d sessions of %d bytes", got, sizeBytes)
	}
}
