package wire

import (
	"time"

	"github.com/quic-go/quic-go"
)

// unansweredMin is how many packets without any from the peer show that it owes an answer. Fewer may be acknowledgements, which get none.
// QUIC repeats what is not acknowledged within a few round trips, two packets at a time (RFC 9002, section 6.2.4).
const unansweredMin = 4

// answers is what CloseUnanswered knows of a connection.
type answers struct {
	received  uint64        // packets
	sent      uint64        // packets, when received was last found to have risen
	owedSince time.Duration // Endpoint.now; zero: no answer is owed
}

// owedFor takes a connection's counts of packets, and returns for how long the peer is known to owe an answer.
func (a *answers) owedFor(now time.Duration, sent, received uint64) time.Duration {
	if received != a.received {
		*a = answers{received: received, sent: sent}
	}
	if sent-a.sent < unansweredMin {
		return 0
	}
	if a.owedSince == 0 {
		a.owedSince = now
	}
	return now - a.owedSince
}

// CloseUnanswered ends the connections whose peer has owed an answer for as long as limit, as far as the calls of this method have seen.
// An endpoint that calls it regularly can have a long IdleTimeout, and so few keep-alive packets. Without it QUIC would go on repeating
// at ever longer intervals, and notice the end of an outage late.
func (e *Endpoint) CloseUnanswered(limit time.Duration) {
	var silent []*quic.Conn
	now := e.now()
	e.mu.Lock()
	for qc, a := range e.live {
		if s := qc.ConnectionStats(); a.owedFor(now, s.PacketsSent, s.PacketsReceived) >= limit {
			silent = append(silent, qc)
		}
	}
	e.mu.Unlock()
	for _, qc := range silent {
		_ = qc.CloseWithError(codeClosed, "no answer") // always nil
	}
}
