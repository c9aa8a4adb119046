package redis

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/sessnode/sessnode/redis/internal/subscription"
)

// slowLogPeriod is the minimum interval between log lines about subscribers that do not keep up.
const slowLogPeriod = time.Minute

// subscriber is the inbox of a connection. From its first subscription on, the connection has a second goroutine, which sends the messages.
// The two share conn.client and conn.out under a mutex, so that a message never comes before its subscription's confirmation, after its
// end, or in the middle of a reply.
type subscriber struct {
	*subscription.Inbox
	mutex  chan struct{} // mutex guards conn.client and conn.out. It has one element while it is unlocked.
	closed chan struct{}
}

var errSlowSubscriber = errors.New("redis: the client does not read its messages")

// openInbox starts the second goroutine. The reading goroutine calls it, and holds the mutex.
func (c *conn) openInbox() {
	c.client.channels = map[subscription.Channel]bool{}
	disconnect := func() {
		c.server.traffic.slowSubscribers.Add(1)
		c.out.drop(errSlowSubscriber)
		_ = c.socket.SetDeadline(time.Unix(1, 0)) // closing could wait for the client
	}
	c.inbox = &subscriber{Inbox: c.server.hub.Open(disconnect), mutex: make(chan struct{}, 1), closed: make(chan struct{})}
	c.runs.Go(c.sendMessages)
}

// closeInbox ends the subscriptions and the second goroutine. The reading goroutine calls it, and keeps the mutex.
func (c *conn) closeInbox() {
	if c.inbox == nil {
		return
	}
	close(c.inbox.closed)
	s := c.server
	s.hub.Close(c.client.app, c.inbox.Inbox, slices.Collect(maps.Keys(c.client.channels)))
	now, last := time.Now().UnixNano(), s.slowLoggedAt.Load()
	if c.inbox.HasOverflowed() && time.Duration(now-last) >= slowLogPeriod && s.slowLoggedAt.CompareAndSwap(last, now) {
		s.conf.Log.Warn("redis: disconnected a subscriber that did not keep up", "client", c.host, "limit_bytes", subscription.InboxBytesMax)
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
	for in.await(in.Arrived) && in.await(in.mutex) {
		c.queueMessages()
		in.mutex <- struct{}{}
		c.out.send()
	}
}

// queueWaitingMessages puts the messages that have arrived so far before the next reply, so that UNSUBSCRIBE and QUIT do not discard
// them, and PING does not overtake them. The reading goroutine calls it, and holds the mutex.
func (c *conn) queueWaitingMessages() {
	for left := c.inbox.WaitingBytes(); left > 0 && !c.inbox.HasOverflowed(); {
		left -= c.queueMessages()
		if left > 0 {
			c.out.wait() // The others stay in the inbox meanwhile, where they count against the limits.
		}
	}
}

// queueMessages moves the oldest messages from the inbox to the replies, and returns their size. The caller holds the mutex.
func (c *conn) queueMessages() (sizeBytes int) {
	r := c.newReply()
	for _, d := range c.inbox.Take(batchBytes) {
		sizeBytes += d.SizeBytes()
		if c.client.channels[d.To] {
			d.Encode(&r.Reply)
		}
	}
	c.out.answer(r)
	return sizeBytes
}

// await receives from a channel, and returns false if the inbox is closed first.
func (in *subscriber) await(from <-chan struct{}) bool {
	select {
	case <-from:
		return true
	case <-in.closed:
		return false
	}
}
