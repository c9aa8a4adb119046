package node_test

import (
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// holdMax is how long a question may keep the node's mutex, whatever the node holds. A node that cannot step for half of its
// lease, 150 ms by default, gives its slots up.
const holdMax = 5 * time.Millisecond

// No command visits the node's sessions. The test measures CPU time, and takes the best of many tries, because work that shares
// the CPU's caches slows a try down. BenchmarkQuestions measures the waits of others.
func TestQuestionsHoldNothingUp(t *testing.T) {
	if underRace {
		t.Skip("the race detector makes everything take many times as long")
	}
	n := crowdedNode(t, 50_000, 1)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for _, q := range questionsFor(n) {
		least := time.Hour
		for tries := 0; tries < 500 && least > holdMax; tries++ {
			began := threadTime(t)
			q.ask()
			least = min(least, threadTime(t)-began)
		}
		t.Logf("%s: %v", q.name, least)
		if least > holdMax {
			t.Errorf("%s takes %v, limit %v", q.name, least, holdMax)
		}
	}
}

// threadTime is the CPU time that this thread has taken.
func threadTime(t *testing.T) time.Duration {
	t.Helper()
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &ts); err != nil {
		t.Fatal(err)
	}
	return time.Duration(ts.Nano())
}
