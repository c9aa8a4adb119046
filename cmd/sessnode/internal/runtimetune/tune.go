package runtimetune

import (
	"context"
	"time"

	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/internal/sleep"
)

// tuneEvery is the interval between adjustments of the Go runtime. Each one wakes the process, so idleTuneEvery applies while the
// process uses less than idleShare of a CPU.
const (
	tuneEvery     = 250 * time.Millisecond
	idleTuneEvery = time.Second
	idleShare     = 0.02
)

// A tuner adjusts one setting of the Go runtime to the load of this process.
type tuner interface {
	tune() (idle bool) // reports whether the process is idle
	restore()          // to the value before tuning
}

// Start adjusts GOMAXPROCS and GOGC until stop is called, each unless the environment sets it. memoryBytes is the memory
// limit of sessions; 0 means none.
func Start(memoryBytes int) (stop func()) {
	var tuners []tuner
	for _, t := range []tuner{newProcsTuner(), newCollectorTuner(memoryBytes)} {
		if t != nil {
			tuners = append(tuners, t)
		}
	}
	stopTuning := background.Go(context.Background(), func(ctx context.Context) {
		for next := tuneEvery; len(tuners) > 0 && sleep.For(ctx, next); {
			next = tuneEvery
			for _, t := range tuners {
				if t.tune() {
					next = idleTuneEvery
				}
			}
		}
	})
	return func() {
		stopTuning()
		for _, t := range tuners {
			t.restore()
		}
	}
}
