package replica

import "time"

// When a clock is corrected forwards, no real time passes. A session whose deadline lies in the time that was skipped therefore keeps the
// time that it had left. Stored deadlines are not rewritten, so this holds on the nodes that saw the correction, until they restart.

// skip is the wall-clock time that a correction has skipped, in milliseconds since 1970.
type skip struct{ from, to int64 }

const (
	skipsMax = 8
	// requestsKeptFor is how long after a correction no request id is forgotten. The retries of requests in flight have ended by then.
	requestsKeptFor = 10 * time.Second
)

// Change records that the node's wall-clock time jumps from now by the given amount. A change backwards takes back earlier ones.
func (c *Clock) Change(now Instant, by time.Duration) {
	c.keepsRequestsUntil = now.Mono + requestsKeptFor
	if by > 0 {
		c.skipCount = copy(c.skips[:], c.skips[max(0, c.skipCount+1-skipsMax):c.skipCount]) + 1
		c.skips[c.skipCount-1] = skip{now.Wall, now.Wall + by.Milliseconds()}
	}
	for back := -by.Milliseconds(); back > 0 && c.skipCount > 0; {
		last := &c.skips[c.skipCount-1]
		if last.to, back = last.to-back, back-(last.to-last.from); last.to <= last.from {
			c.skipCount--
		}
	}
}

// afterSkips returns a deadline of a version, moved past the corrections that have skipped it.
func (s *Slot) afterSkips(deadline int64, v *Session) int64 {
	skew := s.cfg.Limits.ClockSkewMax.Milliseconds()
	for _, k := range s.cfg.Clock.skips[:s.cfg.Clock.skipCount] {
		// Timestamps never go back, so a deadline before its timestamp was also set by the clock that was behind. A deadline that a client
		// has put into the past since the correction is at most twice the skew before it; see Slot.written.
		setAt := v.Settings.Stamp.Wall()
		if k.from < deadline && deadline < k.to-3*skew && (setAt <= k.from+lostStamps.Milliseconds() || deadline < setAt) {
			deadline += k.to - k.from
		}
	}
	return deadline
}

// mayForgetRequests reports whether expired request ids may be dropped.
func (s *Slot) mayForgetRequests(now Instant) bool { return now.Mono >= s.cfg.Clock.keepsRequestsUntil }

// forgetSomeRequests drops a few expired request ids, as each new log entry does.
func (s *Slot) forgetSomeRequests(now Instant) {
	if excludedAt := s.exclusion.last(now); s.mayForgetRequests(now) {
		s.requests.sweepBatch(now.Wall, excludedAt, &s.cfg.Limits)
	}
}
