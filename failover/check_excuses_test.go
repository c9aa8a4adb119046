package failover_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
)

// excuseCount says how many checks a checker had to make, and how many of them a fault excused.
type excuseCount struct{ checks, excused int }

// excuseCounts holds the count of each checker, by its name.
type excuseCounts map[string]excuseCount

// excuses counts one check and returns isExcused. A checker calls it whether or not the result is right, so that the share says how
// often it was blind.
func (w *world) excuses(checker string, isExcused bool) bool {
	count := w.check.excuses[checker]
	count.checks++
	if isExcused {
		count.excused++
	}
	w.check.excuses[checker] = count
	return isExcused
}

// excuseReport adds up the counts of all worlds of a test.
type excuseReport struct {
	mu     sync.Mutex // mu guards counts.
	counts excuseCounts
}

// reportExcuses returns a report that is printed when the test and its subtests have ended.
func reportExcuses(t testing.TB) *excuseReport {
	r := &excuseReport{counts: excuseCounts{}}
	t.Cleanup(func() { fmt.Printf("%s excused these shares of its checks:\n%s", t.Name(), r) })
	return r
}

// add adds the counts of a world that has ended.
func (r *excuseReport) add(counts excuseCounts) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for checker, count := range counts {
		sum := r.counts[checker]
		r.counts[checker] = excuseCount{sum.checks + count.checks, sum.excused + count.excused}
	}
}

// String returns one line for each checker.
func (r *excuseReport) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var text strings.Builder
	for _, checker := range slices.Sorted(maps.Keys(r.counts)) {
		c := r.counts[checker]
		fmt.Fprintf(&text, "  %-28s %5.1f %%  %d of %d\n", checker, 100*float64(c.excused)/float64(c.checks), c.excused, c.checks)
	}
	return text.String()
}
