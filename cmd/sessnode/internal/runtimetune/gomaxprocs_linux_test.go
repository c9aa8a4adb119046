package runtimetune

import (
	"os"
	"runtime"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// GOMAXPROCS rises when a busy process is allowed more CPUs, and falls when it is allowed fewer.
func TestGOMAXPROCSFollowsAffinity(t *testing.T) {
	var all unix.CPUSet
	if err := unix.SchedGetaffinity(0, &all); err != nil || all.Count() < 2 {
		t.Skip("there is one CPU")
	}
	if os.Getenv("GOMAXPROCS") != "" {
		t.Skip("GOMAXPROCS is set")
	}
	var one unix.CPUSet
	for i := 0; one.Count() == 0; i++ {
		if all.IsSet(i) {
			one.Set(i)
		}
	}
	defer runtime.SetDefaultGOMAXPROCS()
	defer allow(t, &all)
	allow(t, &one)
	runtime.SetDefaultGOMAXPROCS()
	tuner := newProcsTuner().(*procsTuner)
	for _, step := range []struct {
		allowed *unix.CPUSet
		want    int
	}{{&one, 1}, {&all, 2}, {&one, 1}} {
		allow(t, step.allowed)
		tuner.used, tuner.at = tuner.used-2*time.Hour, time.Now().Add(-time.Hour) // as if two CPUs had been busy for an hour
		tuner.tune()
		if runtime.GOMAXPROCS(0) != step.want {
			t.Errorf("%d CPUs, want %d", runtime.GOMAXPROCS(0), step.want)
		}
	}
}

// allow restricts every thread of this process to some CPUs, as taskset -a and cgroups do.
func allow(t *testing.T, cpus *unix.CPUSet) {
	t.Helper()
	threads, err := os.ReadDir("/proc/self/task")
	if err != nil {
		t.Fatal(err)
	}
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		if err != nil {
			t.Fatal(err)
		}
		if err := unix.SchedSetaffinity(id, cpus); err != nil && err != unix.ESRCH { // the thread may have ended
			t.Fatal(err)
		}
	}
}
