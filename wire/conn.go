package wire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"

	"github.com/quic-go/quic-go"
)

// Handler receives the frames and gossip streams of a connection. Calls for one lane are sequential, in the order in which the
// frames were sent; calls for different lanes and for gossip streams are concurrent. A slow handler delays only its own stream, whose
// queue then fills at the sender. Methods may call Send and Close on the connection but must not wait for Done.
type Handler interface {
	// Frames receives all frames of a lane that have arrived, at least one, on the lane's own goroutine. The frames and their
	// payloads are valid only during the call. A frame that the peer's role forbids closes the connection and is not passed on.
	Frames(c *Conn, lane int, frames []Frame)
	// Gossip receives a gossip stream that another node opened. The handler must close it. The call should return soon.
	Gossip(c *Conn, s net.Conn)
	// Closed is called exactly once, after all goroutines of the connection have returned. It is the last call, and err is
	// never nil.
	Closed(c *Conn, err error)
}

// WriteHandler is a Handler that wants to know when a queue has room again.
type WriteHandler interface {
	Handler
	// Written is called after each write of queued frames, on the goroutine that writes the lane.
	Written(c *Conn)
}

// Conn is a connection to one peer, from Endpoint.Dial or Endpoint.Accept. The caller must call Start or Close. All methods are
// safe for concurrent use.
type Conn struct {
	endpoint *Endpoint
	carrier  carrier    // quic or tcp
	quic     *quic.Conn // nil over TCP
	tcp      *tcpConn   // nil over QUIC
	peer     Peer
	lanes    []*lane       // fixed when the connection is made
	done     chan struct{} // closed after Handler.Closed has returned

	progress progress // over QUIC
	inflow   inflow

	gossipSlots chan struct{} // one element per open incoming gossip stream

	startOnce sync.Once
	tasks     sync.WaitGroup // readers and writers of lanes, the acceptor of gossip streams, calls of Handler.Gossip
	handler   Handler        // set by Start before it starts the goroutines
}

// newQUICLanes returns a connection whose lanes are the given streams.
func newQUICLanes(e *Endpoint, qc *quic.Conn, peer Peer, streams []*quic.Stream) *Conn {
	streams[0].SetPriority(1, true) // lane 0 carries control messages; the other lanes take turns
	c := newConn(e, qc, peer, streams)
	c.quic = qc
	return c
}

// newTCPLanes returns a connection with the lanes of t.
func newTCPLanes(e *Endpoint, t *tcpConn, peer Peer) *Conn {
	c := newConn(e, t, peer, t.streams)
	c.tcp = t
	return c
}

func newConn[S io.ReadWriter](e *Endpoint, over carrier, peer Peer, streams []S) *Conn {
	c := &Conn{
		endpoint:    e,
		carrier:     over,
		peer:        peer,
		done:        make(chan struct{}),
		gossipSlots: make(chan struct{}, e.conf.GossipStreamsMax),
	}
	for i, s := range streams {
		c.lanes = append(c.lanes, newLane(i, s, e.conf.FrameSizeMax, e.conf.QueueSizeMax))
	}
	return c
}

// Start begins to read and write; until then, Send only queues. Further calls do nothing.
func (c *Conn) Start(h Handler) {
	c.startOnce.Do(func() {
		c.handler = h
		c.endpoint.noteStarted(c)
		written := func() {}
		if w, ok := h.(WriteHandler); ok {
			written = func() { w.Written(c) }
		}
		for _, l := range c.lanes {
			c.run(func() error { return l.write(c.noteWrite, written) })
			c.run(func() error { return c.readLane(l) })
		}
		if c.quic != nil {
			c.run(c.acceptGossip)
		}
		// The supervisor returns after the other goroutines of the connection; Endpoint.Close joins it.
		c.endpoint.tasks.Go(c.supervise)
	})
}

// run starts a goroutine that the supervisor joins. If the task fails, the connection is closed, which ends the other goroutines.
func (c *Conn) run(task func() error) {
	c.tasks.Go(func() {
		if err := task(); err != nil {
			c.fail(err)
		}
	})
}

// supervise waits for the end of the connection, joins its goroutines and calls Handler.Closed.
func (c *Conn) supervise() {
	<-c.carrier.Context().Done()
	for _, l := range c.lanes {
		l.close()
	}
	c.tasks.Wait()
	c.handler.Closed(c, c.Err())
	close(c.done)
}

// Send queues the frame of m on a lane and returns at once. Frames of one lane arrive in the order of the calls. A nil error does
// not mean that the frame arrives: wait for a reply. After an error nothing is sent. The connection survives ErrQueueFull,
// ErrFrameTooLarge and ErrLane; the other error is ErrClosed.
func (c *Conn) Send(lane int, m Appender) error {
	if lane < 0 || lane >= len(c.lanes) {
		return fmt.Errorf("%w: %d of %d", ErrLane, lane, len(c.lanes))
	}
	return c.lanes[lane].send(m)
}

// SendBySize is Send on lane, or on large if the frame's payload is longer than LargeFrame. It returns the lane used. Small frames
// share one lane, because then more of them fit in a packet and readers wake up less often.
func (c *Conn) SendBySize(lane, large int, m Appender) (int, error) {
	if max(lane, large) >= len(c.lanes) || min(lane, large) < 0 {
		return 0, fmt.Errorf("%w: %d and %d of %d", ErrLane, lane, large, len(c.lanes))
	}
	if lane == large {
		return lane, c.Send(lane, m)
	}
	moved, err := c.lanes[lane].sendUpTo(LargeFrame, m)
	if moved == nil {
		return lane, err
	}
	return large, c.lanes[large].send(moved)
}

// AllowJumboFrames raises the limit of the connection's frames to EndpointConfig.JumboFrameSizeMax. Call it when the peer has said that it
// accepts them. A node's jumbo frames are received even before that, because they may overtake its announcement on another lane.
func (c *Conn) AllowJumboFrames() {
	for _, l := range c.lanes {
		l.allowJumbo(c.endpoint.conf.JumboFrameSizeMax)
	}
}

// Lanes returns the number of lanes.
func (c *Conn) Lanes() int { return len(c.lanes) }

// Queued returns the number of bytes that wait on a lane or are being written; 0 if there is no such lane.
func (c *Conn) Queued(lane int) int {
	if lane < 0 || lane >= len(c.lanes) {
		return 0
	}
	return c.lanes[lane].queued()
}

// Peer returns the identity that the peer's certificate proves.
func (c *Conn) Peer() Peer { return c.peer }

// RemoteAddr returns the current address of the peer.
func (c *Conn) RemoteAddr() net.Addr { return c.carrier.RemoteAddr() }

// Done is closed when a started connection has ended and Handler.Closed has returned.
func (c *Conn) Done() <-chan struct{} { return c.done }

// Err returns why the connection has ended, if possible as one of this package's errors, or nil while it is open.
func (c *Conn) Err() error {
	if c.carrier.Context().Err() == nil {
		return nil
	}
	return cause(c.carrier.Context())
}

// Close ends the connection at once and drops queued frames. The peer gets ErrPeerClosed with the reason, cut to 200 bytes. Close
// does not wait for Done.
func (c *Conn) Close(reason string) {
	_ = c.carrier.CloseWithError(codeClosed, reason[:min(len(reason), reasonSizeMax)]) // always nil
}

// fail closes the connection because of an error in one of its goroutines. It has no effect if the connection has already ended.
func (c *Conn) fail(err error) {
	text := err.Error()
	_ = c.carrier.CloseWithError(codeOf(err), text[:min(len(text), reasonSizeMax)]) // always nil
}

// readLane passes frames to the handler until the stream fails.
func (c *Conn) readLane(l *lane) error {
	r := newFrameReader(meteredReader{l.stream, &c.inflow}, c.endpoint.conf.FrameSizeMax)
	for {
		frames, err := r.next()
		if errors.Is(err, ErrFrameTooLarge) && r.sizeMax < c.endpoint.conf.JumboFrameSizeMax && (c.peer.Role == RoleNode || l.allowsJumbo()) {
			r.sizeMax = c.endpoint.conf.JumboFrameSizeMax
			continue
		}
		if err == io.EOF {
			return fmt.Errorf("%w: lane %d was closed without the connection", ErrProtocol, l.number)
		}
		if err != nil {
			return err
		}
		if err := maySendAll(c.peer, frames); err != nil {
			return err
		}
		c.handler.Frames(c, l.number, frames)
	}
}

// acceptGossip accepts gossip streams and serves each on a goroutine of its own. At most GossipStreamsMax are open.
func (c *Conn) acceptGossip() error {
	ctx := c.carrier.Context()
	for {
		select {
		case c.gossipSlots <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
		s, err := c.quic.AcceptStream(ctx)
		if err != nil {
			return err
		}
		c.run(func() error { return c.serveGossip(newGossipStream(c, s, func() { <-c.gossipSlots })) })
	}
}

func (c *Conn) serveGossip(s *gossipStream) error {
	if err := c.mayGossip(); err != nil {
		return err
	}
	h, err := readHeader(s)
	if err == nil && h.kind != kindGossip {
		err = fmt.Errorf("%w: late stream of kind %d", ErrProtocol, h.kind)
	}
	if err != nil {
		_ = s.Close() // the first error is more useful
		return streamError(err)
	}
	c.handler.Gossip(c, s)
	return nil
}

// mayGossip returns ErrRole unless both sides are nodes.
func (c *Conn) mayGossip() error {
	if c.peer.Role != RoleNode || c.endpoint.conf.Role != RoleNode {
		return fmt.Errorf("%w: gossip is between nodes", ErrRole)
	}
	return nil
}

// OpenGossip opens a gossip stream, which the caller must close. It waits while GossipStreamsMax streams are open; ctx limits only
// this wait. Errors: ErrRole, ErrClosed and other ends of the connection, and that of ctx.
func (c *Conn) OpenGossip(ctx context.Context) (net.Conn, error) {
	if err := c.mayGossip(); err != nil {
		return nil, err
	}
	s, err := c.quic.OpenStreamSync(ctx)
	if err != nil {
		return nil, explain(err)
	}
	s.SetPriority(2, true)
	g := newGossipStream(c, s, func() {})
	if _, err := s.Write(header{kind: kindGossip}.encode()); err != nil {
		_ = g.Close() // the first error is more useful
		return nil, explain(err)
	}
	return g, nil
}

// streamError returns nil for errors of a single stream, such as a reset by the peer, and other errors unchanged: those end the
// connection.
func streamError(err error) error {
	if _, reset := errors.AsType[*quic.StreamError](err); reset || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil
	}
	return err
}
