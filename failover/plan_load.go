package failover

import (
	"math"
	"time"
)

// load counts a slot's requests and updates, with exponential decay. It only ranks slots, so the time of the last scan is
// precise enough.
type load struct {
	sum       float64       // sum is the load at countedAt.
	countedAt time.Duration // countedAt is an Instant.Mono.
}

// loadHalvedIn is the half-life of a load.
const loadHalvedIn = 10 * time.Second

func (l *load) add(now time.Duration) {
	if now != l.countedAt {
		l.sum, l.countedAt = l.at(now), now
	}
	l.sum++
}

func (l load) at(now time.Duration) float64 {
	return l.sum * math.Exp2(-float64(now-l.countedAt)/float64(loadHalvedIn))
}
