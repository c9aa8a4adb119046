package failover_test

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestMain collects garbage less often: worlds are small, and make much of it.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	if underRace && os.Getenv("SIM_SEEDS") == "" {
		_ = os.Setenv("SIM_SEEDS", "1") // The name is valid.
	}
	m.Run()
}
