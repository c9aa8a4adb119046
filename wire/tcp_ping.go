package wire

import (
	"cmp"
	"sync"
	"time"
)

// A ping follows the data of a TCP connection. Its answer shows that the peer's process has received that data, and measures the round
// trip. The ping is also a tail loss probe (RFC 8985): Linux retransmits a lost segment as soon as a later one is acknowledged, but
// after 200 ms if there is no later one.
//
// A request that is answered at once needs no ping from either side. The reply shows the client that the node is reading. If the reply
// is lost, the client pings, and the pong is the node's later segment. Control messages have no such replies, so a ping always follows them.
const (
	pingAfterPause = 10 * time.Millisecond  // without further data
	pingAfterMax   = 100 * time.Millisecond // on a connection that never pauses
	padsMax        = 3                      // further probes while a ping is unanswered, at doubling intervals
)

// roundTripExcessMax is how far the smoothed round trip may exceed the fastest while pings are left out. Only further pings correct an
// estimate that a pause has inflated, and Conn.Responds would notice silence late with it.
const roundTripExcessMax = 2 * time.Millisecond

// pinger decides when a tcpConn sends pings, pongs and padding, and measures the answers. At most one ping is unanswered.
type pinger struct {
	timer  *time.Timer // makes the connection call appendDue
	isNode bool        // isNode means that the peer is a client. It is set before the connection runs.

	mu        sync.Mutex // guards the fields below
	heard     time.Time  // when the last chunk arrived
	unpinged  time.Time  // when the first data since the last ping was sent; zero: none
	probeAt   time.Time  // when the next ping or padding is due; zero: never
	pingedAt  time.Time  // pingedAt is the time of the unanswered ping, or zero.
	pads      int        // sent since then
	owesPong  bool
	roundTrip time.Duration // smoothed as in RFC 6298; zero before the first answer
	fastest   time.Duration

	mustPing bool // mustPing means that no reply can take the place of the next ping.

	// These fields matter on a client.
	countsReplies bool // countsReplies means that the connection's owner calls await.
	awaited       int  // awaited counts the requests without a reply.

	// These fields matter on a node.
	clientWillPing bool // clientWillPing means that the client has sent data since its last probe, and so will probe if it misses a reply.
	leftToClient   bool // leftToClient means that a ping has been left out for that reason.
}

// sent notes that data has been written on a lane.
func (p *pinger) sent(now time.Time, lane int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mustPing = p.mustPing || lane == 0
	if p.maySkipPing() {
		p.leftToClient = p.clientWillPing
		return
	}
	if p.unpinged.IsZero() {
		p.unpinged = now
	}
	if now.Sub(p.unpinged) < pingAfterMax-pingAfterPause || p.probeAt.IsZero() {
		p.schedule(now, pingAfterPause)
	}
}

// await adds to the number of requests without a reply. The last reply cancels the ping.
func (p *pinger) await(delta int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.countsReplies = true
	p.awaited += delta
	if p.maySkipPing() {
		p.unpinged, p.probeAt = time.Time{}, time.Time{}
		p.timer.Stop()
	}
}

// maySkipPing reports whether the data that has been written needs no ping. The caller holds mu.
func (p *pinger) maySkipPing() bool {
	awaitsPong := !p.pingedAt.IsZero()
	isEstimateInflated := p.roundTrip > p.fastest+roundTripExcessMax
	if p.mustPing || awaitsPong || isEstimateInflated {
		return false
	}
	hasAllReplies := p.countsReplies && p.awaited == 0
	return hasAllReplies || p.clientWillPing
}

// probe makes a ping follow, whatever replies arrive. It does not postpone one that is scheduled.
func (p *pinger) probe(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probeLocked(now)
}

func (p *pinger) probeLocked(now time.Time) {
	p.mustPing = true
	if p.unpinged.IsZero() {
		p.unpinged = now
	}
	if p.probeAt.IsZero() {
		p.schedule(now, pingAfterPause)
	}
}

func (p *pinger) schedule(now time.Time, after time.Duration) {
	p.probeAt = now.Add(after)
	p.timer.Reset(after)
}

// want schedules a keep-alive ping.
func (p *pinger) want() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probeAt = p.heard
}

// received notes a chunk of the peer.
func (p *pinger) received(now time.Time, kind chunkKind) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.heard = now
	p.owesPong = p.owesPong || kind == chunkPing
	switch kind {
	case chunkData:
		p.clientWillPing = p.isNode
	case chunkPing, chunkPad:
		if p.leftToClient { // The client may have missed a reply, and the pong can be lost too.
			p.probeLocked(now)
		}
		p.clientWillPing, p.leftToClient = false, false
	case chunkPong:
		p.receivedPong(now)
	}
}

// receivedPong measures the round trip. The caller holds mu.
func (p *pinger) receivedPong(now time.Time) {
	if p.pingedAt.IsZero() {
		return
	}
	sample := now.Sub(p.pingedAt)
	p.roundTrip = (7*cmp.Or(p.roundTrip, sample) + sample) / 8
	p.fastest = min(cmp.Or(p.fastest, sample), sample)
	p.pingedAt = time.Time{}
	if p.unpinged.IsZero() {
		p.probeAt = time.Time{}
		p.timer.Stop()
	} else if p.probeAt.IsZero() {
		p.schedule(now, pingAfterPause)
	}
}

// appendDue appends the chunks to send now.
func (p *pinger) appendDue(chunks []chunk, now time.Time) []chunk {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.owesPong {
		p.owesPong, chunks = false, append(chunks, chunk{kind: chunkPong})
	}
	if p.probeAt.IsZero() || now.Before(p.probeAt) {
		return chunks
	}
	kind := chunkPad
	p.pads++
	if p.pingedAt.IsZero() {
		kind = chunkPing
		p.pingedAt = now
		p.unpinged = time.Time{}
		p.pads = 0
		p.mustPing, p.leftToClient = false, false
	}
	p.probeAt = (time.Time{})
	if p.pads < padsMax {
		p.schedule(now, (pingAfterPause+2*p.fastest)<<p.pads)
	}
	return append(chunks, chunk{kind: kind})
}

// silence returns for how long nothing has arrived.
func (p *pinger) silence(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return now.Sub(p.heard)
}

// unanswered returns for how long a ping has waited for its answer, and for how much of that time nothing else has arrived either.
// On a slow link a ping waits behind data, while credit shows progress.
func (p *pinger) unanswered(now time.Time) (waited, inSilence time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pingedAt.IsZero() {
		return 0, 0
	}
	waited = now.Sub(p.pingedAt)
	return waited, min(waited, now.Sub(p.heard))
}

func (p *pinger) stats() ConnStats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return ConnStats{RoundTrip: p.roundTrip, RoundTripMin: p.fastest}
}
