package node

import (
	"time"

	"github.com/sessnode/sessnode/node/internal/linkhealth"
	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/wire"
)

// LinkStatus describes the link from this node to another member, over all connections to a member of that name.
type LinkStatus struct {
	RoundTripMS float64 `json:"round_trip_ms"` // RoundTripMS is the latest smoothed round-trip time.
	Loss        float64 `json:"loss"`          // Loss is the fraction, 0 to 1, of this node's packets that were lost in the last 30 s.
	Reconnects  uint64  `json:"reconnects"`    // Reconnects counts the connections that replaced a lost one, also after a member's restart.
	PacketsSent uint64  `json:"packets_sent"`
	PacketsLost uint64  `json:"packets_lost"`
}

// linkMeters measures the links to the live and the missing members, by name. Node.mu guards it.
type linkMeters map[string]*linkMeter

// linkMeter measures the link to one member.
type linkMeter struct {
	linkhealth.Meter
	conns      map[*wire.Conn]*connMeter // conns holds the open connections.
	reconnects uint64
	idleTicks  int // idleTicks counts the ticks since a connection was last open.
}

// connMeter holds the counters of one connection.
//
// quic-go's loss count omits acknowledgements and retransmissions after a timeout, which are nearly all the loss on a quiet link. So
// the node asks the peer how many packets have arrived, and uses quic-go's count only until the peer answers.
type connMeter struct {
	last     wire.ConnStats
	askedAt  uint64 // askedAt is PacketsSent at the last query.
	asking   bool   // asking means that the last query has no answer yet.
	answered bool   // answered means that the peer has answered at least once.
	missing  uint64 // missing is the highest number of packets missing in any answer.
}

// countEvery is the number of packets between two queries on a link without recent loss.
const countEvery = 50

// opened begins to measure a connection to a member.
func (ms linkMeters) opened(name string, c *wire.Conn) {
	m := ms[name]
	if m == nil {
		m = &linkMeter{conns: map[*wire.Conn]*connMeter{}}
		ms[name] = m
	} else if len(m.conns) == 0 {
		m.reconnects++
	}
	s := c.Stats()
	m.conns[c], m.idleTicks = &connMeter{last: wire.ConnStats{RoundTripLatest: s.RoundTripLatest}}, 0
	m.AddRoundTrip(s.RoundTripMin)
	m.read(c)
}

// closed counts the last packets of a connection, if it is measured.
func (ms linkMeters) closed(name string, c *wire.Conn) {
	if m := ms[name]; m != nil && m.conns[c] != nil {
		m.read(c)
		delete(m.conns, c)
	}
}

// tickMeters reads all connections, asks for counts, and drops the meters of former members. Node.mu is held.
func (n *Node) tickMeters() {
	for name, m := range n.network.meters {
		for c, cm := range m.conns {
			m.read(c)
			if sent := cm.last.PacketsSent; !cm.asking && (!cm.answered || sent-cm.askedAt >= countEvery || m.Loss() > 0) {
				cm.askedAt, cm.asking = sent, n.queue(c, 0, &replica.PacketCount{Sent: sent}) == nil
			}
		}
		m.Tick()
		if len(m.conns) > 0 {
			continue
		}
		m.idleTicks++
		if _, stays := n.members.known[name]; !stays {
			delete(n.network.meters, name)
		}
	}
}

// read counts what a connection has measured since the last call.
func (m *linkMeter) read(c *wire.Conn) {
	cm, s := m.conns[c], c.Stats()
	s.PacketsLost = max(s.PacketsLost, cm.last.PacketsLost) // quic-go may retract a loss
	more := linkhealth.Packets{Sent: s.PacketsSent - cm.last.PacketsSent}
	if !cm.answered {
		more.Lost = s.PacketsLost - cm.last.PacketsLost
	}
	m.AddPackets(more)
	if s.RoundTripLatest != cm.last.RoundTripLatest { // an idle connection keeps its last one, which may be from a pause
		m.AddRoundTrip(s.RoundTripLatest)
	}
	cm.last, m.RoundTrip = s, s.RoundTrip
}

// receivePacketCount answers a member's query, or counts the packets that are missing from its answer. Packets sent after the query
// can hide a loss until the next query. Node.mu is held.
func (n *Node) receivePacketCount(name string, c *wire.Conn, count *replica.PacketCount) {
	m := n.network.meters[name]
	if m == nil || m.conns[c] == nil {
		return
	}
	if count.Received == 0 {
		_ = n.queue(c, 0, &replica.PacketCount{Sent: count.Sent, Received: c.Stats().PacketsReceived}) // fails if the connection is ending
		return
	}
	cm := m.conns[c]
	missing := max(cm.missing, cm.askedAt-min(cm.askedAt, count.Received))
	if cm.answered { // the first answer also misses handshake packets that were no longer needed
		m.AddPackets(linkhealth.Packets{Lost: missing - cm.missing})
	}
	cm.asking, cm.answered, cm.missing = false, true, missing
}

// status is nil if there has been no connection to the member.
func (ms linkMeters) status(name string) *LinkStatus {
	m := ms[name]
	if m == nil {
		return nil
	}
	return &LinkStatus{
		RoundTripMS: milliseconds(m.RoundTrip), Loss: m.Loss(), Reconnects: m.reconnects, PacketsSent: m.Total.Sent, PacketsLost: m.Total.Lost,
	}
}

// distanceTo returns the round-trip time, without queueing delay, to the farthest of the given members. Node.mu is held.
func (n *Node) distanceTo(boots []replica.Boot) (farthest time.Duration) {
	for _, b := range boots {
		member, _ := n.core.Member(b)
		if m := n.network.meters[member.Name]; m != nil {
			d, _ := m.Distance()
			farthest = max(farthest, d)
		}
	}
	return farthest
}
