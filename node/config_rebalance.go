package node

import (
	"cmp"
	"fmt"
	"time"
)

// Moves limits the cost of re-replication and rebalancing after a membership change. Zero fields select the defaults, which
// failover.Config explains.
type Moves struct {
	BytesPerSecond int           // BytesPerSecond is the bandwidth for copying, moving and repairing slots. The default is 32 MiB.
	TransfersMax   int           // TransfersMax limits concurrent slot transfers, in or out, for any reason. The default is 64.
	MovesMax       int           // MovesMax limits concurrent rebalancing moves, in or out. The default is 8.
	Settle         time.Duration // Settle is how long membership must be stable before rebalancing starts. The default is 10 s.
	SlowFactor     float64       // SlowFactor is the multiple of the usual latency at which rebalancing pauses. The default is 4.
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
