package wire

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// datagramRouter finds the connections of datagrams that arrive, and knows which connections have datagrams to send.
type datagramRouter struct {
	wake  chan struct{} // capacity 1: wakes the endpoint's writer of datagrams
	timer *time.Timer   // for upkeep; set while connections are watched

	holds     atomic.Int32 // calls of Hold whose Flush or Gather is to come
	isDue     atomic.Bool  // due is not empty; written under mu
	gathering atomic.Bool  // a goroutine waits in Gather, and will flush

	mu       sync.Mutex    // guards the fields below
	due      []*Conn       // have datagrams to send
	upkeptAt time.Duration // when upkeep last looked after the watched connections
	watched  []*Conn       // need upkeep
	byTag    map[uint32]*Conn
}

func newDatagramRouter() datagramRouter {
	timer := time.NewTimer(time.Hour)
	timer.Stop()
	return datagramRouter{wake: make(chan struct{}, 1), timer: timer, byTag: map[uint32]*Conn{}}
}

// SendUnsure queues a small frame that may be lost or overtake others. Between two nodes it travels in a datagram beside QUIC, which
// costs a fraction. Frames that are queued between Hold and Flush share a datagram.
func (c *Conn) SendUnsure(m Appender) error {
	if c.datagrams == nil {
		return c.Send(0, m)
	}
	accepted, due := c.datagrams.add(m)
	if due {
		c.endpoint.datagrams.schedule(c)
	}
	if !accepted {
		return c.Send(0, m)
	}
	return nil
}

// schedule sees to it that the connection's datagrams are sent.
func (r *datagramRouter) schedule(c *Conn) {
	r.mu.Lock()
	r.due = append(r.due, c)
	r.isDue.Store(true)
	r.mu.Unlock()
	if r.holds.Load() > 0 {
		return // Flush sends them
	}
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Hold makes datagrams wait for Flush or Gather, which the caller must call soon: frames that are queued meanwhile share datagrams, and the
// caller's goroutine sends them, where the endpoint would wake another one.
func (e *Endpoint) Hold() { e.datagrams.holds.Add(1) }

// Gather is Flush after the goroutines that can run now have queued their frames too. One caller yields to them and sends for all; the
// others return at once.
func (e *Endpoint) Gather() {
	r := &e.datagrams
	r.holds.Add(-1)
	if !r.isDue.Load() || !r.gathering.CompareAndSwap(false, true) {
		return
	}
	e.Hold()
	runtime.Gosched()
	r.gathering.Store(false)
	e.Flush()
}

// Flush sends all datagrams that are due. It does not wait for the network.
func (e *Endpoint) Flush() {
	r := &e.datagrams
	r.holds.Add(-1)
	r.mu.Lock()
	late := len(r.watched) > 0 && e.now()-r.upkeptAt >= upkeepEvery
	r.mu.Unlock()
	if late { // it saves the timer's wake-up
		e.upkeep()
	}
	e.sendDue()
}

// sendDue sends the datagrams of all connections.
func (e *Endpoint) sendDue() {
	r := &e.datagrams
	for {
		r.mu.Lock()
		last := len(r.due) - 1
		if last < 0 {
			r.mu.Unlock()
			return
		}
		c := r.due[last]
		r.due[last] = nil
		r.due = r.due[:last]
		r.isDue.Store(last > 0)
		r.mu.Unlock()
		c.sendDatagrams()
	}
}

// sendDatagrams sends everything that is due on the connection. Only one goroutine at a time calls it, see datagrams.scheduled.
func (c *Conn) sendDatagrams() {
	buf := gossipBuffers.Get().(*[GossipPacketMax + 1]byte)
	defer gossipBuffers.Put(buf)
	for {
		b := c.datagrams.seal(buf[:0], c.endpoint.now())
		if b == nil {
			break
		}
		_, _ = c.endpoint.transport.WriteTo(b, c.quic.RemoteAddr()) // if it is lost, no confirmation comes
	}
	c.endpoint.watch(c)
}

// now is the time since the endpoint was opened.
func (e *Endpoint) now() time.Duration { return time.Since(e.openedAt) }

// watch sees to the upkeep of a connection that needs it.
func (e *Endpoint) watch(c *Conn) {
	if !c.datagrams.watch() {
		return
	}
	r := &e.datagrams
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.watched = append(r.watched, c); len(r.watched) == 1 {
		r.upkeptAt = e.now()
		r.timer.Reset(upkeepTimer)
	}
}

// serveDatagrams sends datagrams that nobody flushes, and sees to the upkeep of connections, until the endpoint is closed, which joins it.
func (e *Endpoint) serveDatagrams() {
	defer e.datagrams.timer.Stop()
	for {
		select {
		case <-e.datagrams.wake:
		case <-e.datagrams.timer.C:
			e.upkeep()
		case <-e.ctx.Done():
			return
		}
		e.sendDue()
	}
}

// upkeep looks after all watched connections.
func (e *Endpoint) upkeep() {
	r := &e.datagrams
	r.mu.Lock()
	now := e.now()
	watched := r.watched
	r.watched, r.upkeptAt = nil, now
	r.mu.Unlock()
	kept := watched[:0]
	for _, c := range watched {
		more, due := c.datagrams.upkeep(now, c.quic.ConnectionStats().SmoothedRTT)
		if due {
			r.schedule(c)
		}
		if more {
			kept = append(kept, c)
		}
	}
	clear(watched[len(kept):])
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.watched = append(kept, r.watched...); len(r.watched) > 0 {
		r.timer.Reset(upkeepTimer)
	}
}

// add routes the datagrams with the connection's tag to it. If another one has the same tag, it gets none and stays on its streams.
func (r *datagramRouter) add(c *Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byTag[c.datagrams.tagIn] == nil {
		r.byTag[c.datagrams.tagIn] = c
	}
}

func (r *datagramRouter) remove(c *Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byTag[c.datagrams.tagIn] == c {
		delete(r.byTag, c.datagrams.tagIn)
	}
}

// connOf returns the connection of a datagram, or nil.
func (r *datagramRouter) connOf(b []byte) *Conn {
	if len(b) < datagramHeader+datagramSeal {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byTag[tagOf(b)]
}

// readDatagrams passes the frames of datagrams to the handlers of their connections, and sends the answers. Datagrams of an unknown
// connection, forged and repeated ones are dropped: anybody can send packets to the socket.
func (e *Endpoint) readDatagrams(packets [][]byte) {
	e.Hold()
	defer e.Flush()
	for _, b := range packets {
		c := e.datagrams.connOf(b)
		if c == nil {
			continue
		}
		now := e.now()
		frames, due, err := c.datagrams.open(b, now)
		if err != nil {
			continue
		}
		if due {
			e.datagrams.schedule(c)
		}
		if err := c.datagrams.receive(c, frames, now); err != nil {
			c.fail(err)
			continue
		}
		e.watch(c)
	}
}
