package node

import (
	"cmp"
	"fmt"
	"time"
)

// Moves limits the cost of re-replication and rebalancing after a membership change. Zero fields select the defaults, which
// failover.Config explains.
type Moves struct {
	BytesPerSecond int           // bandwidth for copying, moving and repairing slots; default 32 MiB
	TransfersMax   int           // concurrent slot transfers, in or out, for any reason; default 64
	MovesMax       int           // concurrent rebalancing moves, in or out; default 8
	Settle         time.Duration // how long membership must be stable before rebalancing starts; default 10 s
	SlowFactor     float64       // rebalancing pauses while latency is this many times the usual; default 4
}

func (m Moves) withDefaults() Moves {
	m.BytesPerSecond = cmp.Or(m.BytesPerSecond, BytesPerSecondDefault)
	m.TransfersMax = cmp.Or(m.TransfersMax, TransfersDefault)
	m.MovesMax = cmp.Or(m.MovesMax, MovesDefault)
	m.Settle = cmp.Or(m.Settle, SettleDefault)
	m.SlowFactor = cmp.Or(m.SlowFactor, SlowFactorDefault)
	return m
}

func (m Moves) validate() error {
	switch {
	case m.BytesPerSecond < bytesPerSecondMin:
		return fmt.Errorf("%w: budget of %d bytes per second: choose at least 10KiB", ErrConfig, m.BytesPerSecond)
	case m.TransfersMax < 1:
		return fmt.Errorf("%w: %d transfers at a time: choose at least 1", ErrConfig, m.TransfersMax)
	case m.MovesMax < 1:
		return fmt.Errorf("%w: %d moves at a time: choose at least 1", ErrConfig, m.MovesMax)
	case m.Settle < 0:
		return fmt.Errorf("%w: settle time %v is negative: choose more, such as 1s", ErrConfig, m.Settle)
	case !(m.SlowFactor > 1):
		return fmt.Errorf("%w: slow factor %v: choose more than 1, such as 4", ErrConfig, m.SlowFactor)
	}
	return nil
}

// bytesPerSecondMin is the lowest bandwidth limit that can carry a chunk.
const bytesPerSecondMin = 10 << 10

// Default values for [Moves].
const (
	BytesPerSecondDefault = 32 << 20
	TransfersDefault      = 64
	MovesDefault          = 8
	SettleDefault         = 10 * time.Second
	SlowFactorDefault     = 4.0
)
