package node

import (
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/wire"
)

// A few small requests can ask for more bytes than a connection's queue holds. Refusing them, or closing the connection, would make the
// requester send them all again. So a node drops a reply for which there is no room, keeps the request, and serves it again when the queue
// has drained. That is as safe as a retry, and a slow reader costs only the memory of its requests.

const (
	// replyQueueBytes is how much of a lane's queue replies with sessions may fill. The rest is for log entries and short replies.
	replyQueueBytes = wire.QueueSizeMax / 2
	// backlogStallMax is how long a full queue may stand still. At the next request that finds it so, the connection is closed.
	backlogStallMax = 5 * time.Second
)

// backlog holds the requests of one connection whose replies wait for room. Node.mu guards it, except for wanted.
type backlog struct {
	// requests are in the order of their arrival, and count as in flight.
	requests []postponed
	// reservedBytes is the room that was promised to requests which are being served again.
	reservedBytes int
	// movedAt is the Instant.Mono at which the backlog began, or at which a request last left it.
	movedAt time.Duration
	// wanted tells the connection's writers to look at the backlog.
	wanted atomic.Bool
}

// postponed is a request in a backlog.
type postponed struct {
	request    *replica.Request
	replyBytes int
}

// replyBytes returns about how many bytes the sessions and ids in a result take.
func replyBytes(r *replica.Result) (sizeBytes int) {
	const attrBytes, headBytes = 20, 100
	add := func(s *replica.Session) {
		attrs, bytes := s.Live()
		sizeBytes += headBytes + attrs*attrBytes + bytes
	}
	if r.Session != nil {
		add(r.Session)
	}
	for _, s := range r.Sessions {
		add(s)
	}
	for _, id := range r.IDs {
		sizeBytes += len(id)
	}
	return sizeBytes
}

// hasRoom reports whether a reply may join the queue of its lane. An empty queue takes a reply of any size.
func (b *backlog) hasRoom(c *wire.Conn, sizeBytes int) bool {
	queued := c.Queued(smallLane(c))
	if sizeBytes > wire.LargeFrame {
		queued = c.Queued(largeLane(c))
	}
	queued += b.reservedBytes
	return queued == 0 || queued+sizeBytes <= replyQueueBytes
}

// postpone puts a request into its connection's backlog if there is no room for its reply, and reports whether it did.
func (n *Node) postpone(w *pendingRequest, r *replica.Result) bool {
	b, sizeBytes := &w.handler.backlog, replyBytes(r)
	b.reservedBytes -= w.reservedBytes
	overtakes := len(b.requests) > 0 && w.reservedBytes == 0 && sizeBytes > wire.LargeFrame
	if sizeBytes == 0 || !overtakes && b.hasRoom(w.conn, sizeBytes) {
		return false
	}
	b.wanted.Store(true)
	if !overtakes && b.hasRoom(w.conn, sizeBytes) || w.conn.Err() != nil { // No further write may come that would see wanted.
		return false
	}
	if now := n.cfg.Clock().Mono; len(b.requests) == 0 {
		b.movedAt = now
	} else if now-b.movedAt > backlogStallMax {
		w.conn.Close("replies are not being read")
	}
	b.requests = append(b.requests, postponed{w.request, sizeBytes})
	n.countPostponed(w.handler, 1)
	return true
}

func (n *Node) countPostponed(s *connHandler, change int) {
	s.inFlight += change
	n.requests.postponed += change
}

// Written implements wire.WriteHandler: it serves the postponed requests for which there is room now.
func (s *connHandler) Written(c *wire.Conn) {
	n, b := s.node, &s.backlog
	if !b.wanted.Load() {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.cfg.Clock()
	for range len(b.requests) {
		p := b.requests[0]
		if !b.hasRoom(c, p.replyBytes) {
			break
		}
		b.requests[0] = postponed{}
		b.requests, b.reservedBytes, b.movedAt = b.requests[1:], b.reservedBytes+p.replyBytes, now.Mono
		n.countPostponed(s, -1)
		n.serve(now, &pendingRequest{conn: c, handler: s, request: p.request, reservedBytes: p.replyBytes}, p.request)
	}
	n.dispatch(now)
	if len(b.requests) == 0 {
		b.requests = nil
		b.wanted.Store(false)
	}
}

// dropBacklog forgets the postponed requests of a connection that has closed.
func (n *Node) dropBacklog(s *connHandler) {
	n.countPostponed(s, -len(s.backlog.requests))
	s.backlog.requests = nil
}
