package testenv

import "runtime"

// ReachableBytes returns the size of the heap after a collection.
func ReachableBytes() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // The second collection empties the pools.
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}
