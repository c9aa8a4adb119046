package load

import (
	"math"
	"runtime"
	"runtime/metrics"
	"time"
)

// Pauses holds a process's GC pauses, in seconds. For a generator they are upper bounds of the runtime's histogram buckets, which are 1.14
// to 1.25 times the lower bounds.
type Pauses struct {
	Median, P99 float64
	Count       uint64
}

// Collect runs the garbage collector repeatedly while requests continue, and measures the pauses.
func (g *Generator) Collect(span time.Duration, p *Pauses) error {
	before := pauses()
	for end := time.Now().Add(span); time.Now().Before(end); {
		runtime.GC()
	}
	*p = between(before, pauses())
	return nil
}

// pauses returns the process's GC pauses so far.
func pauses() metrics.Float64Histogram {
	sample := []metrics.Sample{{Name: "/sched/pauses/total/gc:seconds"}}
	metrics.Read(sample)
	return *sample[0].Value.Float64Histogram()
}

// between returns the counts in after minus those in before.
func between(before, after metrics.Float64Histogram) Pauses {
	counts := make([]uint64, len(after.Counts))
	var p Pauses
	for i := range counts {
		counts[i] = after.Counts[i] - before.Counts[i]
		p.Count += counts[i]
	}
	p.Median, p.P99 = upper(counts, after.Buckets, p.Count, 0.5), upper(counts, after.Buckets, p.Count, 0.99)
	return p
}

// upper returns the upper bound of the bucket that contains a quantile, or zero if there are no samples. Bucket i spans ends[i] to
// ends[i+1].
func upper(counts []uint64, ends []float64, all uint64, share float64) float64 {
	seen := uint64(0)
	for i, n := range counts {
		seen += n
		if all > 0 && float64(seen) >= share*float64(all) {
			if end := ends[i+1]; !math.IsInf(end, 1) {
				return end
			}
			return ends[i]
		}
	}
	return 0
}
