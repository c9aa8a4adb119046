package replica

import "time"

// Instant is a reading of one node's monotonic and wall clocks.
type Instant struct {
	// Mono is the monotonic clock. Its origin is arbitrary for each incarnation, and it keeps running while the machine is
	// suspended. Leases and idle timeouts use it.
	Mono time.Duration
	// Wall is the wall clock in milliseconds since 1970, and may jump. Timestamps and absolute deadlines use it.
	Wall int64
}

// forever is longer than any timeout, and can be added to any instant without an overflow.
const forever time.Duration = 1 << 61

// at returns the Instant.Mono at which the wall clock will show wall, unless it jumps.
func (now Instant) at(wall int64) time.Duration {
	const most = int64(forever / time.Millisecond)
	ahead := min(max(wall, -1<<61), 1<<61) - now.Wall
	return now.Mono + time.Duration(min(max(ahead, -most), most))*time.Millisecond
}

// wallAt returns what the wall clock showed at an earlier Instant.Mono, unless it has jumped since.
func (now Instant) wallAt(mono time.Duration) int64 {
	return now.Wall - (now.Mono - mono).Milliseconds()
}

// clockAt returns the lowest Stamp.Clock of a wall-clock time.
func clockAt(wall int64) uint64 { return uint64(max(wall, 0)) << 16 }

// Clock is the hybrid logical clock of one incarnation. The zero Clock with Boot set is ready to use.
type Clock struct {
	Boot Boot
	last uint64  // last is at least the Clock of every timestamp issued or observed.
	now  Instant // now is the time of the last step that any of the node's slots has made.

	// These fields record the latest corrections of the wall clock; see Change.
	changedAt time.Duration
	skipCount int
	skips     [skipsMax]skip
}

// Next issues a timestamp later than every one issued or observed before.
func (c *Clock) Next(wall int64) Stamp {
	c.last = max(c.last+1, clockAt(wall))
	return Stamp{Clock: c.last, Boot: c.Boot}
}

// Observe moves the clock past a timestamp that another incarnation issued.
func (c *Clock) Observe(s Stamp) { c.last = max(c.last, s.Clock) }
