package redis

import (
	"sync/atomic"

	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// One transaction may be large, but not those of all connections at once.

const (
	// sharedBytesMax bounds the input that was read ahead, and the queued commands, watched keys and working copies of the whole process.
	sharedBytesMax = 1 << 30
	// unsharedBytes is what each may take without counting towards sharedBytesMax, so that large ones cannot make small ones fail.
	unsharedBytes = 2 << 20
)

// Estimates of the memory that an item takes beside its names and values.
const (
	workingKeyBytes = 600
	loadedKeyBytes  = 1000
)

const errSharedMemory protocol.Error = "TRYAGAIN all scripts and transactions together have reached the limit of 1 GiB; nothing was changed"

// sharedBytes is the sum of all shares.
var sharedBytes atomic.Int64

// share is one user's part of sharedBytesMax.
type share struct{ sizeBytes int }

// cover enlarges the share, if its user now needs more in total.
func (s *share) cover(totalBytes int) error {
	lack := totalBytes - unsharedBytes - s.sizeBytes
	if lack <= 0 {
		return nil
	}
	if sharedBytes.Add(int64(lack)) > sharedBytesMax {
		sharedBytes.Add(-int64(lack))
		return errSharedMemory
	}
	s.sizeBytes += lack
	return nil
}

func (s *share) release() {
	if s.sizeBytes > 0 {
		sharedBytes.Add(-int64(s.sizeBytes))
		s.sizeBytes = 0
	}
}
