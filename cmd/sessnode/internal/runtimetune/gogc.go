package runtimetune

import (
	"os"
	"runtime/debug"
	"runtime/metrics"

	"github.com/sessnode/sessnode/internal/host/offheap"
)

// How much serve may allocate between two garbage collections.
const (
	headroomBytes = 128 << 20 // upper limit for small heaps
	headroomShare = 8         // at most 1/8 of the memory limit of sessions, for small machines
	headroomMin   = 16 << 20  // less would collect a small heap all the time
	// headroomHeap is the minimum heap size to compute the percentage from. A tiny heap would give a huge percentage, which
	// would still apply after the heap has grown, until the next call of tune.
	headroomHeap = 16 << 20
	// The headroom of large heaps, in percent, is at least percentMin. It grows while collections take more than collectorTarget of the
	// CPU time that the process may use: to percentMax, or as long as the heap is within heapMost times the memory limit of sessions.
	percentMin, percentMax = 10, 25
	collectorTarget        = 0.04
	heapMost               = 1.1
)

// headroomOf returns how many bytes may be allocated between collections. memoryBytes is the memory limit of sessions; 0
// means none.
func headroomOf(memoryBytes int) uint64 {
	if memoryBytes <= 0 {
		return headroomBytes
	}
	return min(headroomBytes, max(headroomMin, uint64(memoryBytes)/headroomShare))
}

// collectorPercent returns the value for GOGC that allows the headroom, and is no lower than least. With the default of 100 a small heap
// under load is collected several times a second, which takes CPU time from the node and from other processes; and a large
// one grows to twice the size of its sessions.
func collectorPercent(live, headroom uint64, least int) int {
	return max(least, int(100*headroom/max(live, headroomHeap)))
}

// leastPercent returns the minimum for GOGC, given the share of CPU time that collections took with GOGC at percent.
// memoryBytes is the heap memory that sessions may use.
func leastPercent(percent int, share float64, live uint64, memoryBytes int) int {
	most := max(percentMax, 100*(heapMost*float64(memoryBytes)/float64(max(live, 1))-1))
	return int(min(max(percentMin, float64(percent)*share/collectorTarget), most, 100))
}

// collectorTuner adjusts GOGC to the heap of this process.
type collectorTuner struct {
	memoryBytes       int // limit of sessions; 0: none
	headroom          uint64
	percent, original int // GOGC; original is the value before tuning
	least             int // see leastPercent
	live, times       []metrics.Sample
	collecting, all   float64 // CPU seconds until the last collection
}

// newCollectorTuner sets GOGC for the first time. It returns nil if the environment sets GOGC.
func newCollectorTuner(memoryBytes int) tuner {
	if os.Getenv("GOGC") != "" {
		return nil
	}
	c := &collectorTuner{memoryBytes: memoryBytes, headroom: headroomOf(memoryBytes), live: []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}, // GOGC is relative to their sum
	}, times: []metrics.Sample{{Name: "/cpu/classes/gc/total:cpu-seconds"}, {Name: "/cpu/classes/total:cpu-seconds"}}, least: percentMin}
	c.share()
	c.percent = collectorPercent(c.liveBytes(), c.headroom, c.least)
	c.original = debug.SetGCPercent(c.percent)
	return c
}

// liveBytes returns the live bytes found by the last collection, or 0 before the first.
func (c *collectorTuner) liveBytes() (sum uint64) {
	metrics.Read(c.live)
	for _, s := range c.live {
		sum += s.Value.Uint64()
	}
	return sum
}

// share returns the share of CPU time that collections took since the last call. ok is false if none has finished since.
func (c *collectorTuner) share() (share float64, ok bool) {
	metrics.Read(c.times) // the runtime updates them at the end of a collection
	collecting, all := c.times[0].Value.Float64(), c.times[1].Value.Float64()
	share, ok = (collecting-c.collecting)/(all-c.all), all > c.all
	c.collecting, c.all = collecting, all
	return share, ok
}

// tune never reports the process as idle, because collections do not show that.
func (c *collectorTuner) tune() (idle bool) {
	live := c.liveBytes()
	if share, ok := c.share(); ok {
		c.least = leastPercent(c.percent, share, live, c.memoryBytes-int(offheap.Bytes()))
	}
	if n := collectorPercent(live, c.headroom, c.least); n != c.percent {
		debug.SetGCPercent(n)
		c.percent = n
	}
	return false
}

func (c *collectorTuner) restore() { debug.SetGCPercent(c.original) }
