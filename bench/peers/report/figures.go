package report

import (
	"fmt"
	"math"
	"slices"
)

// The JSON names of figures, with their units.
const (
	Sessions = "sessions"
	Rate     = "requests_per_second"
	P50      = "p50_us"
	P99      = "p99_us"
	P999     = "p999_us"
	Longest  = "longest_us"
	CPU      = "cpu_us_per_request"
	Bytes    = "bytes_per_request"
	Allocs   = "allocations_per_request" // in the generators' processes
	Failed   = "requests_failed"
	Wrong    = "answers_wrong"
	Short    = "commits_with_too_few_copies"
	Others   = "cores_used_by_others"
	Left     = "share_of_processors_left" // by the other, idle build in a comparison

	RoundTrip = "network_round_trip_us" // as measured during the load; zero on loopback

	ServersCPU = "servers_cpu_ms_per_second"
	ClientsCPU = "clients_cpu_ms_per_second"

	ServerCPU   = "servers_cpu_us_per_request"
	ServerBytes = "bytes_between_servers_per_request"
	JIT         = "jit_percent_of_servers_cpu"

	LiveBytes     = "live_bytes_per_session_and_copy" // Go: heap after a collection; Redis: used_memory
	ResidentBytes = "resident_bytes_per_session_and_copy"
	PauseP50      = "gc_pause_p50_us"
	PauseP99      = "gc_pause_p99_us"
	Median        = "median_us"
	Worst         = "worst_us"
	Times         = "times"
	AllToAll      = "all_to_all_cpu_us_per_request" // computed, not measured
)

// Workloads that are not made of requests alone.
const (
	Memory   = "memory"
	Million  = "million"
	Failover = "failover"
)

// DueRates are the rates, per second, at which small changes are measured; 0 means idle.
var DueRates = []int{0, 200, 1_000, 3_000, 10_000}

// Due returns the workload name for a rate.
func Due(rate int) string {
	if rate == 0 {
		return "idle"
	}
	return fmt.Sprintf("due-%d", rate)
}

// Nodes returns the name of the fixed-rate workload for a cluster size.
func Nodes(count int) string { return fmt.Sprintf("nodes-%d", count) }

// Figures holds the measurements of one workload, by name.
type Figures map[string]float64

// String returns the main figures on one line.
func (f Figures) String() string {
	return fmt.Sprintf("%8.0f/s  p50 %7.0f  p99 %7.0f  p999 %7.0f us  cpu %6.1f us  %7.0f bytes  %5.1f allocs",
		f[Rate], f[P50], f[P99], f[P999], f[CPU], f[Bytes], f[Allocs])
}

// median returns each figure's median over the rounds, or the sum for error counts.
func median(rounds []Figures) Figures {
	m := Figures{}
	for name := range rounds[0] {
		var values []float64
		for _, r := range rounds {
			values = append(values, r[name])
		}
		m[name] = middle(values)
		if isFault(name) {
			m[name] = sum(values)
		}
	}
	return m
}

// isFault reports whether a figure is an error count.
func isFault(figure string) bool { return figure == Failed || figure == Wrong || figure == Short }

func sum(values []float64) (s float64) {
	for _, v := range values {
		s += v
	}
	return s
}

// middle returns the median; for an even number of values, the mean of the middle two.
func middle(values []float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	slices.Sort(values)
	n := len(values)
	return (values[(n-1)/2] + values[n/2]) / 2
}
