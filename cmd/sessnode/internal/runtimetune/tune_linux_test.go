package runtimetune

import (
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
)

func TestStartProcsTunesOnlyGOMAXPROCS(t *testing.T) {
	t.Setenv("GOMAXPROCS", "")
	t.Setenv("GOGC", "")
	const percent = 123
	defer debug.SetGCPercent(debug.SetGCPercent(percent))
	runtime.GOMAXPROCS(2)
	synctest.Test(t, func(t *testing.T) {
		defer StartProcs()()
		time.Sleep(time.Minute)
		if got := runtime.GOMAXPROCS(0); got != 1 {
			t.Errorf("an idle process uses %d CPUs, want 1", got)
		}
		if got := debug.SetGCPercent(percent); got != percent {
			t.Errorf("GOGC is %d, want %d", got, percent)
		}
	})
}
