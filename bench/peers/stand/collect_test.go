package stand

import (
	"net/http/httptest"
	"net/http/pprof"
	"runtime/debug"
	"testing"
)

func TestCollectReturnsTheLastPause(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	server := httptest.NewServer(pprof.Handler("heap"))
	defer server.Close()
	for range 3 {
		got, err := collect(t.Context(), server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		var stats debug.GCStats
		debug.ReadGCStats(&stats)
		if got != stats.Pause[0] {
			t.Errorf("got %v, want %v", got, stats.Pause[0])
		}
	}
}
