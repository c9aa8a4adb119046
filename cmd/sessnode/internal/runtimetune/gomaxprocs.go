package runtimetune

import (
	"os"
	"runtime"
	"runtime/metrics"
	"time"
)

// These constants say when GOMAXPROCS changes.
const (
	procsMoreAbove = 0.75 // double it above this utilization
	// procsLessBelow: lower it by one if one CPU fewer would have had a lower utilization at procsLowSamples samples in
	// a row.
	procsLessBelow  = 0.5
	procsLowSamples = 8
)

// procs computes GOMAXPROCS from the CPU time that the process uses. A message passes through half a dozen goroutines.
// While a CPU is idle, the scheduler wakes a thread on it for each of them, which costs more than the goroutine's
// work. On two CPUs shared with other processes, a request takes a fifth less CPU time if the node uses only
// one.
type procs struct {
	current    int // GOMAXPROCS
	lowSamples int // samples in a row for which one fewer would have sufficed
}

// next takes the number of CPUs kept busy since the last sample and returns the new GOMAXPROCS, which may exceed the
// number available.
func (t *procs) next(busy float64) int {
	switch {
	case busy > procsMoreAbove*float64(t.current):
		t.lowSamples = 0
		return 2 * t.current
	case busy < procsLessBelow*float64(t.current-1):
		t.lowSamples++
		if t.lowSamples == procsLowSamples {
			t.lowSamples = 0
			return t.current - 1
		}
	default:
		t.lowSamples = 0
	}
	return t.current
}

// procsTuner adjusts GOMAXPROCS of this process.
type procsTuner struct {
	procs
	used  time.Duration // CPU time at the last sample
	spare time.Duration // spare is the part of used that idleMarkTime reports.
	at    time.Time     // time of the last sample
}

// newProcsTuner returns nil if the environment sets GOMAXPROCS, and on systems without cpuTime.
func newProcsTuner() tuner {
	used, known := cpuTime()
	if os.Getenv("GOMAXPROCS") != "" || !known {
		return nil
	}
	return &procsTuner{used: used, spare: idleMarkTime(), at: time.Now()}
}

func (t *procsTuner) tune() (idle bool) {
	used, _ := cpuTime()
	spare, now := idleMarkTime(), time.Now()
	busy := float64(used-t.used) / float64(now.Sub(t.at))
	needed := busy - float64(spare-t.spare)/float64(now.Sub(t.at))
	t.current = runtime.GOMAXPROCS(0) // the runtime adjusts it too, as long as it is the default
	if n := t.next(max(needed, 0)); n != t.current {
		// The number available changes with quotas and affinity. The runtime reports it only by setting GOMAXPROCS to it,
		// which has no effect if it is the default already. Each change stops the process for some microseconds.
		runtime.SetDefaultGOMAXPROCS()
		if n < runtime.GOMAXPROCS(0) {
			runtime.GOMAXPROCS(n)
		}
	}
	t.used, t.spare, t.at = used, spare, now
	return busy < idleShare
}

func (t *procsTuner) restore() { runtime.SetDefaultGOMAXPROCS() }

// idleMarkTime returns the time that the garbage collector ran on idle CPUs, up to the end of the last collection. That is not load: the
// collector uses every CPU that it gets, and its pauses wait for each thread that the kernel has preempted.
func idleMarkTime() time.Duration {
	sample := []metrics.Sample{{Name: "/cpu/classes/gc/mark/idle:cpu-seconds"}}
	metrics.Read(sample)
	return time.Duration(sample[0].Value.Float64() * float64(time.Second))
}
