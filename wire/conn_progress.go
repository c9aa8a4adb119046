package wire

import (
	"sync"
	"time"

	"github.com/quic-go/quic-go"
)

// silentAfter is how long a peer may take to acknowledge a frame, beyond two round trips, and still count as responding.
const silentAfter = 150 * time.Millisecond

// progress finds out whether the peer acknowledges what a connection writes. Incoming packets do not show that, because a path can fail
// in one direction. quic-go reports no acknowledgements, but each one is a sample for its estimates of the round-trip time.
type progress struct {
	mu      sync.Mutex // guards the fields below
	last    quic.ConnectionStats
	awaited time.Time // awaited is the time of the first write since the last acknowledgement, or zero.
}

// acknowledgedBetween reports whether an acknowledgement arrived between two readings of a connection's statistics. On a path without
// jitter the estimates do not move, and any packet has to count.
func acknowledgedBetween(a, b *quic.ConnectionStats) bool {
	hasNewEstimates := a.LatestRTT != b.LatestRTT || a.SmoothedRTT != b.SmoothedRTT || a.MeanDeviation != b.MeanDeviation
	hasPacketWithoutJitter := b.MeanDeviation == 0 && a.PacketsReceived != b.PacketsReceived
	return hasNewEstimates || hasPacketWithoutJitter
}

// observe takes the connection's statistics, and returns for how long a write has waited for any acknowledgement. writing says that
// another write begins now.
func (p *progress) observe(now time.Time, stats quic.ConnectionStats, writing bool) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if acknowledgedBetween(&p.last, &stats) {
		p.awaited = time.Time{}
	}
	p.last = stats
	if p.awaited.IsZero() {
		if writing {
			p.awaited = now
		}
		return 0
	}
	return now.Sub(p.awaited)
}

// noteWrite is called before each write to a lane's stream.
func (c *Conn) noteWrite() {
	if c.quic != nil {
		c.progress.observe(time.Now(), c.quic.ConnectionStats(), true)
	}
}

// AwaitReplies adds delta to the number of requests whose replies a client awaits. Add 1 before sending a request, and -1 when it has ended.
// From the first call on, frames outside lane 0 are followed by a ping only while that number is positive. Over QUIC it does nothing.
func (c *Conn) AwaitReplies(delta int) {
	if c.tcp != nil {
		c.tcp.pings.await(delta)
	}
}

// Probe makes the connection check that its last frames arrive, although nobody awaits a reply on it. A client calls it when it gives a
// request up, and a node when it sends a frame outside lane 0 that answers no request of this connection. Over QUIC it does nothing.
func (c *Conn) Probe() {
	if c.tcp != nil {
		c.tcp.pings.probe(time.Now())
	}
}

// unacknowledgedFor returns for how long a write has waited for any acknowledgement of the peer.
func (c *Conn) unacknowledgedFor() time.Duration {
	if c.tcp != nil {
		_, inSilence := c.tcp.pings.unanswered(time.Now())
		return inSilence
	}
	return c.progress.observe(time.Now(), c.quic.ConnectionStats(), false)
}

// Responds reports whether the peer acknowledges frames in time, so that the next one will probably arrive soon.
func (c *Conn) Responds() bool {
	if c.tcp != nil {
		waited, _ := c.tcp.pings.unanswered(time.Now())
		return waited < silentAfter+2*c.Stats().RoundTrip
	}
	stats := c.quic.ConnectionStats()
	return c.progress.observe(time.Now(), stats, false) < silentAfter+2*stats.SmoothedRTT
}

// CloseUnanswered closes connections on which a sent frame has been unacknowledged for limit. An endpoint that calls it regularly can use
// a long IdleTimeout, and so few keep-alive packets. Without it QUIC would retransmit at ever longer intervals and notice the end of an
// outage late.
func (e *Endpoint) CloseUnanswered(limit time.Duration) {
	for _, c := range e.startedConns() {
		if c.unacknowledgedFor() >= limit {
			c.Close("no answer")
		}
	}
}
