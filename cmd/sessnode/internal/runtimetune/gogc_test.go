package runtimetune

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"
)

const mib = 1 << 20

func TestHeadroom(t *testing.T) {
	for memory, want := range map[int]uint64{0: 128 * mib, -1: 128 * mib, 1 << 30: 128 * mib, 800 * mib: 100 * mib, mib: 16 * mib} {
		if got := headroomOf(memory); got != want {
			t.Errorf("headroom with %d bytes for sessions: %d, want %d", memory, got, want)
		}
	}
}

func TestCollectorPercent(t *testing.T) {
	for _, c := range []struct {
		name           string
		live, headroom uint64
		want           int
	}{
		{"before the first collection", 0, 128 * mib, 800},
		{"a cold heap", 5 * mib, 128 * mib, 800},
		{"a small heap", 32 * mib, 128 * mib, 400},
		{"as much as the headroom", 128 * mib, 128 * mib, 100},
		{"a large heap", 512 * mib, 128 * mib, 25},
		{"a huge heap", 1 << 40, 128 * mib, 10},
		{"a small machine", 32 * mib, 48 * mib, 150},
		{"next to no memory", 5 * mib, 16 * mib, 100},
	} {
		if got := collectorPercent(c.live, c.headroom, percentMin); got != c.want {
			t.Errorf("%s: %d %%, want %d", c.name, got, c.want)
		}
	}
}

// A large heap gets more headroom while collections take much CPU time, and gives it back later.
func TestLeastPercent(t *testing.T) {
	for _, c := range []struct {
		name    string
		percent int
		share   float64
		memory  int
		want    int
	}{
		{"idle", 10, 0.001, 4000 * mib, 10},
		{"at the target", 20, 0.04, 4000 * mib, 20},
		{"a little too much", 10, 0.06, 0, 15},
		{"far too much", 10, 0.4, 0, 25},
		{"far too much, half full", 10, 0.4, 2000 * mib, 100},
		{"far too much, nearly full", 10, 0.4, 1364 * mib, 50},
		{"far too much, full", 10, 0.4, 1000 * mib, 25},
		{"idle again", 100, 0.001, 4000 * mib, 10},
	} {
		if got := leastPercent(c.percent, c.share, 1000*mib, c.memory); got != c.want {
			t.Errorf("%s: %d %%, want %d", c.name, got, c.want)
		}
	}
}

// gogcNow returns the current GOGC of this process.
func gogcNow() int {
	s := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(s)
	return int(s[0].Value.Uint64())
}

// GOGC allows the headroom from the start, falls as the heap grows, rises as it shrinks, and is restored at the end.
func TestGOGCFollowsHeap(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(123))
	t.Setenv("GOMAXPROCS", "1") // do not adjust GOMAXPROCS
	t.Setenv("GOGC", "")
	until := func(what string, ok func(percent int) bool) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); !ok(gogcNow()); time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("%s: %d %%", what, gogcNow())
			}
		}
	}
	runtime.GC()
	stop := Start(0)
	if n := gogcNow(); n <= 200 {
		t.Errorf("%d %% of a small heap at first", n)
	}
	held := make([]byte, 100*mib)
	runtime.GC()
	until("100 MiB more are held", func(n int) bool { return 100 < n && n <= 128 })
	more := make([]byte, 100*mib)
	runtime.GC()
	until("200 MiB more are held", func(n int) bool { return 50 < n && n <= 64 })
	runtime.KeepAlive(held)
	runtime.KeepAlive(more)
	runtime.GC()
	until("they are gone", func(n int) bool { return n > 200 })
	stop()
	if gogcNow() != 123 {
		t.Errorf("%d %% at the end, want 123 as before", gogcNow())
	}
}

// GOGC in the environment takes precedence.
func TestGOGCFromEnvironment(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(123))
	t.Setenv("GOMAXPROCS", "1")
	t.Setenv("GOGC", "123")
	stop := Start(0)
	defer stop()
	if n := gogcNow(); n != 123 {
		t.Errorf("%d %%, the environment says 123", n)
	}
}
