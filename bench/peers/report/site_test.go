package report

import "testing"

func TestRatiosAreToTheFasterOfRedisAndValkey(t *testing.T) {
	for _, c := range []struct {
		name          string
		redis, valkey Figures
		want          float64
	}{
		{"Redis is faster", Figures{Rate: 20, P99: 4}, Figures{Rate: 10, P99: 2}, 2},
		{"Valkey is faster", Figures{Rate: 10, P99: 2}, Figures{Rate: 20, P99: 4}, 2},
		{"only Redis", Figures{Rate: 10, P99: 2}, nil, 4},
		{"only Valkey", nil, Figures{P99: 2}, 4},
		{"a fixed rate", Figures{Rate: 1001, ServersCPU: 50, P99: 2}, Figures{Rate: 1000, ServersCPU: 40, P99: 4}, 2},
	} {
		var r Results
		for mode, f := range map[string]Figures{"redis": c.redis, "valkey": c.valkey, "remote": {P99: 8}} {
			if f != nil {
				r.Add(mode, Site, f)
			}
		}
		if got, ok := ratio("remote", "redis", Site, P99)(&r); got != c.want || !ok {
			t.Errorf("%s: %v, %v, want %v", c.name, got, ok, c.want)
		}
	}
}
