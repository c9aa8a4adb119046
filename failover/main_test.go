package failover_test

import (
	"runtime/debug"
	"testing"
)

// TestMain collects garbage less often: worlds are small, and make much of it.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	m.Run()
}
