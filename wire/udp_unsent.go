package wire

import (
	"fmt"
	"time"
)

// Unsent describes the packets that the operating system has refused to send, for example because of a firewall rule, a missing route or a
// full buffer. They count as lost: QUIC sends their contents again.
type Unsent struct {
	Packets uint64    // since Listen; a batch in one system call counts once
	Last    error     // names the destination and wraps a syscall.Errno; nil if Packets is 0
	At      time.Time // At is when Last occurred.
}

// Unsent returns the count and the last error of the packets that could not be sent from the socket at Addr.
func (e *Endpoint) Unsent() Unsent {
	loss := e.socket.Loss()
	return Unsent{Packets: loss.Count, Last: loss.Last, At: loss.At}
}

// withUnsent adds to the error of a dial why packets to its address could not be sent, if any.
func withUnsent(err, refused error) error {
	if refused != nil {
		return fmt.Errorf("%w; this machine refused packets, check its firewall and routes: %w", err, refused)
	}
	return err
}
