package redis

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// A subscriber that reads slowly must not delay the others. So a follower never writes to a connection, but leaves each message in a
// bounded inbox.

const (
	// inboxBytesMax bounds the messages that wait for one client, like Redis's client-output-buffer-limit. Past it the client is disconnected.
	inboxBytesMax = 32 << 20
	slowLogPeriod = time.Minute
)

var errSlowSubscriber = errors.New("redis: the client does not read its messages")

// inbox has the messages that wait for a connection. From its first subscription on, the connection has a second goroutine, which sends
// them. The two share conn.client and conn.out under a mutex, so that a message never comes before its subscription's confirmation, after
// its end, or in the middle of a reply.
type inbox struct {
	mutex      chan struct{} // mutex guards conn.client and conn.out. It has one element while it is unlocked.
	arrived    chan struct{} // arrived has one element when list may have entries.
	closed     chan struct{}
	backlog    *backlog
	disconnect func() // disconnect does not block.

	mu         sync.Mutex // mu guards the fields below.
	list       []delivery
	sizeBytes  int
	overflowed bool
}

// delivery is a message for one subscription.
type delivery struct {
	*message
	to channel
}

func (d delivery) sizeBytes() int {
	return messageBytes + deliveryBytes + len(d.to.Name) + len(d.channel) + len(d.payload)
}

// openInbox starts the second goroutine. The reading goroutine calls it, and holds the mutex.
func (c *conn) openInbox() {
	c.client.channels = map[channel]bool{}
	c.inbox = &inbox{mutex: make(chan struct{}, 1), arrived: make(chan struct{}, 1), closed: make(chan struct{})}
	c.inbox.backlog = &c.server.hub.backlog
	c.inbox.disconnect = func() {
		c.server.traffic.slowSubscribers.Add(1)
		c.out.drop(errSlowSubscriber)
		_ = c.socket.SetDeadline(time.Unix(1, 0)) // closing could wait for the client
	}
	c.inbox.backlog.inboxes.Store(c.inbox, nil)
	c.runs.Go(c.sendMessages)
}

// closeInbox ends the subscriptions and the second goroutine. The reading goroutine calls it, and keeps the mutex.
func (c *conn) closeInbox() {
	if c.inbox == nil {
		return
	}
	close(c.inbox.closed)
	s := c.server
	s.hub.remove(c.client.app, c.inbox, slices.Collect(maps.Keys(c.client.channels)))
	s.hub.backlog.inboxes.Delete(c.inbox)
	c.inbox.discard()
	now, last := time.Now().UnixNano(), s.slowLoggedAt.Load()
	if c.inbox.hasOverflowed() && time.Duration(now-last) >= slowLogPeriod && s.slowLoggedAt.CompareAndSwap(last, now) {
		s.conf.Log.Warn("redis: disconnected a subscriber that did not keep up", "client", c.host, "limit_bytes", inboxBytesMax)
	}
}

// readCommand reads the next command. Messages are sent meanwhile.
func (c *conn) readCommand() ([][]byte, error) {
	if in := c.inbox; in != nil {
		in.mutex <- struct{}{}
		defer func() { <-in.mutex }()
	}
	return c.in.Read()
}

// sendMessages sends the messages of the inbox until it is closed.
func (c *conn) sendMessages() {
	in := c.inbox
	for in.await(in.arrived) && in.await(in.mutex) {
		c.queueMessages()
		in.mutex <- struct{}{}
		c.out.send()
	}
}

// queueWaitingMessages puts the messages that have arrived so far before the next reply, so that UNSUBSCRIBE and QUIT do not discard
// them, and PING does not overtake them. The reading goroutine calls it, and holds the mutex.
func (c *conn) queueWaitingMessages() {
	for left := c.inbox.waitingBytes(); left > 0 && !c.inbox.hasOverflowed(); {
		if left -= c.queueMessages(); left > 0 {
			c.out.wait() // The others stay in the inbox meanwhile, where they count against the limits.
		}
	}
}

// queueMessages moves the oldest messages from the inbox to the replies, and returns their size. The caller holds the mutex.
func (c *conn) queueMessages() (sizeBytes int) {
	r := c.newReply()
	for _, d := range c.inbox.take() {
		if sizeBytes += d.sizeBytes(); c.client.channels[d.to] {
			d.writeTo(&r.Reply)
		}
	}
	c.out.answer(r)
	return sizeBytes
}

// await receives from a channel, and returns false if the inbox is closed first.
func (in *inbox) await(from <-chan struct{}) bool {
	select {
	case <-from:
		return true
	case <-in.closed:
		return false
	}
}

// writeTo encodes the message.
func (d delivery) writeTo(r *protocol.Reply) {
	if d.to.IsPattern {
		r.Push(4)
		r.Text("pmessage")
		r.Text(d.to.Name)
	} else {
		r.Push(3)
		r.Text("message")
	}
	r.Text(d.channel)
	r.Text(d.payload)
}

// put adds a message, or disconnects a client that has too many waiting.
func (in *inbox) put(d delivery) {
	in.mu.Lock()
	fits := !in.overflowed && in.sizeBytes+d.sizeBytes() <= inboxBytesMax
	if fits {
		in.list, in.sizeBytes = append(in.list, d), in.sizeBytes+d.sizeBytes()
		in.backlog.hold(d)
	}
	in.mu.Unlock()
	if !fits {
		in.overflow()
	}
	background.Signal(in.arrived)
}

// overflow drops the waiting messages and all later ones, and disconnects the client.
func (in *inbox) overflow() {
	in.mu.Lock()
	isFirst := !in.overflowed
	in.overflowed = true
	in.mu.Unlock()
	if isFirst {
		in.disconnect()
	}
	in.discard()
}

func (in *inbox) discard() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.backlog.release(in.list)
	in.list, in.sizeBytes = nil, 0
}

func (in *inbox) waitingBytes() int {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.sizeBytes
}

// take removes the oldest messages, about as many as fit one write.
func (in *inbox) take() (batch []delivery) {
	in.mu.Lock()
	count, sizeBytes := 0, 0
	for ; count < len(in.list) && sizeBytes < batchBytes; count++ {
		sizeBytes += in.list[count].sizeBytes()
	}
	batch = slices.Clone(in.list[:count])
	in.backlog.release(batch)
	clear(in.list[:count])
	in.list, in.sizeBytes = in.list[count:], in.sizeBytes-sizeBytes
	hasMore := len(in.list) > 0
	if !hasMore {
		in.list = nil
	}
	in.mu.Unlock()
	if hasMore {
		background.Signal(in.arrived)
	}
	return batch
}

func (in *inbox) hasOverflowed() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.overflowed
}
