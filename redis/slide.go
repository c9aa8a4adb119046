package redis

import (
	"math"

	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// Session libraries restart a key's TTL in every request, with EXPIRE or GETEX. Under a session rule, the commit that sets a TTL leaves
// the backups some slack, and within that slack the primary restarts the same TTL as part of a load; see [replica.Slide]. Such a restart
// changes the key's deadline but not its timestamp, so whatever depends on a version of the key compares both.

// slideTTL is command.slides for EXPIRE and PEXPIRE.
func (f timeForm) slideTTL(args [][]byte) (ttlMillis uint32) {
	if len(args) != 2 || f.expiry != expiryRelative {
		return 0
	}
	if n, ok := protocol.ParseInt(args[1]); ok && n > 0 && n <= math.MaxUint32/f.unitMillis {
		return uint32(n * f.unitMillis)
	}
	return 0
}

// slideTTLOfOption is command.slides for GETEX.
func slideTTLOfOption(args [][]byte) (ttlMillis uint32) {
	if len(args) != 3 {
		return 0
	}
	return timeOptions[protocol.Lower(args[1])].slideTTL(args[1:])
}

// slidingDeadline returns the key's deadline if that can change without a commit, and otherwise 0.
func (f *found) slidingDeadline() int64 {
	if f.session == nil || f.session.Settings.Slide.TTLMillis == 0 {
		return 0
	}
	return f.session.Settings.Deadline
}
