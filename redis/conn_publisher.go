package redis

import (
	"time"

	"github.com/sessnode/sessnode/internal/events/feed"
	"github.com/sessnode/sessnode/internal/events/pubsub"
)

// A connection has one request to the broker in flight, which keeps its messages in order. The PUBLISH commands that arrive meanwhile share
// the next one. They overlap with no other command, so a message never overtakes the write that it announces.

// messagesKey stands for a key in the connection's queue. The keys of other commands begin with their database, and are never empty.
const messagesKey = ""

// queueMessage starts a PUBLISH in the background.
func (c *conn) queueMessage(r *request) {
	if !c.client.isPublishing {
		c.out.wait()
		c.client.isPublishing = true
	}
	if c.out.add(r, messagesKey) {
		c.runs.Go(func() {
			for next := r; next != nil; {
				commands := c.out.withFollowers(next)
				c.publishAll(commands)
				next = c.out.finish(commands...)
			}
		})
	}
}

// awaitMessages returns when the queued messages have been published.
func (c *conn) awaitMessages() {
	if c.client.isPublishing {
		c.out.wait()
		c.client.isPublishing = false
	}
}

// publishAll runs PUBLISH commands in as few requests as possible, and gives each its reply.
func (c *conn) publishAll(commands []*request) {
	var messages []pubsub.Message
	var senders []*request
	for _, r := range commands {
		m, err := messageOf(r)
		if err != nil {
			r.finish(err, 0)
			continue
		}
		messages, senders = append(messages, m), append(senders, r)
	}
	for batch := range feed.Batches(messages) {
		started := time.Now()
		counts, err := senders[0].send(c.ctx, batch)
		took := time.Since(started)
		for i, r := range senders[:len(batch)] {
			if err == nil {
				r.Reply.Int(int64(counts[i].Subscribers))
			}
			r.finish(err, took)
		}
		senders = senders[len(batch):]
	}
}
