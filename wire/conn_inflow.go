package wire

import (
	"io"
	"sync/atomic"
	"time"
)

// A connection is busy if it has received more than busyBytes during the last busyWithin. Heartbeats and layouts stay far below.
const (
	busyBytes  = 32 << 10
	busyWithin = 300 * time.Millisecond
)

// inflow measures what the lanes of a connection receive, including parts of frames.
type inflow struct {
	sizeBytes atomic.Int64
	// last and previous are the times, in Unix nanoseconds, at which sizeBytes passed a multiple of busyBytes.
	last, previous atomic.Int64
}

// meteredReader adds what it reads to an inflow.
type meteredReader struct {
	from io.Reader
	to   *inflow
}

// Read implements io.Reader.
func (r meteredReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if total := r.to.sizeBytes.Add(int64(n)); total%busyBytes < int64(n) {
		r.to.previous.Store(r.to.last.Swap(time.Now().UnixNano()))
	}
	return n, err
}

// Busy reports whether the peer is sending much. A reply that is late is then probably queued behind others.
func (c *Conn) Busy() bool {
	return time.Duration(time.Now().UnixNano()-c.inflow.previous.Load()).Abs() < busyWithin
}
