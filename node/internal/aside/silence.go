package aside

import "time"

// These are numbers of leases. A failover takes about two.
const (
	silenceMax = 8
	breakMin   = 4
)

// Silence decides when a node that is set aside sends nothing to the other members. A hand-off needs leases, which an ill node cannot keep,
// but a failover needs nothing from it. The node must fall silent to all at once: if the others began to ignore it one by one, it would
// evict the first with a lease from the second, and be left with the only copies. The zero value is ready for use.
type Silence struct {
	until time.Duration
	// notBefore leaves a break between two silences, in which the node can ask for claims that it has missed.
	notBefore time.Duration
}

// Update begins or ends a silence. isReplaceable means that the node is set aside, is still a replica, and has the only copy of no slot.
// now is a reading of a monotonic clock.
func (s *Silence) Update(now time.Duration, isReplaceable bool, lease time.Duration) {
	switch {
	case !isReplaceable:
		*s = Silence{}
	case now >= s.notBefore:
		s.until = now + silenceMax*lease
		s.notBefore = s.until + breakMin*lease
	}
}

// Holds reports whether the node is silent.
func (s *Silence) Holds(now time.Duration) bool { return now < s.until }
