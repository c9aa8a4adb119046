package linkhealth

import (
	"testing"
	"time"
)

func TestOnlyLastingDelayIsDistance(t *testing.T) {
	var m Meter
	for i := range distanceSamples {
		if _, sure := m.Distance(); sure {
			t.Errorf("sure after %d measurements", i)
		}
		m.AddRoundTrip(time.Millisecond)
	}
	for i := range distanceSamples {
		if got, _ := m.Distance(); got != time.Millisecond {
			t.Errorf("distance %v after %d slow round trips", got, i)
		}
		m.AddRoundTrip(time.Second)
	}
	if got, sure := m.Distance(); got != time.Second || !sure {
		t.Errorf("distance %v, sure %v, after only slow round trips", got, sure)
	}
}

func TestOnlyLastingLossIsHeavy(t *testing.T) {
	var m Meter
	for _, step := range []struct {
		name  string
		ticks int
		lost  uint64 // of 100 in each
		want  bool
	}{
		{"light loss", 60, 4, false},
		{"an outage", 3, 100, false},
		{"calm", 30, 0, false},
		{"heavy loss", 30, 6, true},
		{"just below the limit", 60, 4, true},
		{"calm again", 30, 0, false},
	} {
		for range step.ticks {
			m.AddPackets(Packets{Sent: 100, Lost: step.lost})
			m.Tick()
		}
		if got := m.Lossy(); got != step.want {
			t.Errorf("%s: lossy is %v at a loss of %.3f", step.name, got, m.Loss())
		}
	}
	if want := (Packets{Sent: 21300, Lost: 960}); m.Total != want || m.Loss() != 0 {
		t.Errorf("total %+v, recent loss %v; want %+v and none", m.Total, m.Loss(), want)
	}
}
