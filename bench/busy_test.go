package bench

import (
	"testing"
	"time"
)

func TestBusySeparatesNodesAndLoad(t *testing.T) {
	before, after := cpuTimes{all: 1.5, load: 0.25, nodes: 0.35}, cpuTimes{all: 3.5, load: 0.55, nodes: 0.95}
	want := Busy{Nodes: 0.3, Load: 0.15, Others: 0.55}
	if got := after.since(before, 2*time.Second); got != want {
		t.Errorf("%v, want %v", got, want)
	}
}
