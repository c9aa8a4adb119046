package redis

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

var subscriptionCommands = []command{
	{name: "subscribe", arity: -2, run: subscribe, whileSubscribed: true},
	{name: "psubscribe", arity: -2, run: subscribe, whileSubscribed: true},
	{name: "unsubscribe", arity: -1, atOnce: unsubscribe, whileSubscribed: true},
	{name: "punsubscribe", arity: -1, atOnce: unsubscribe, whileSubscribed: true},
	{name: "publish", arity: 3, run: publish},
	{name: "pubsub", arity: -2, atOnce: runSubcommand},
}

// Bounds on the subscriptions of one connection, channels and patterns together.
const (
	channelsMax     = 1024
	channelBytesMax = 64 << 10 // channelBytesMax bounds the total length of their names.
)

// channel is a channel, or a pattern of channels.
type channel struct {
	name      string
	isPattern bool
}

// subscribe is SUBSCRIBE and PSUBSCRIBE. It takes all names or none, and confirms them once the server listens to the cluster.
func subscribe(ctx context.Context, r *request) error {
	c, isPattern := r.conn, r.command.name == "psubscribe"
	added, err := newChannels(c.client.channels, r.args, isPattern)
	if err != nil {
		return err
	}
	if c.inbox == nil {
		c.openInbox()
	}
	followers, err := c.server.hub.add(c.client.app, c.inbox, added)
	if err != nil {
		return err
	}
	for _, f := range followers {
		if err := f.await(ctx); err != nil {
			c.server.hub.remove(c.client.app, c.inbox, slices.Collect(maps.Keys(added)))
			c.client.quit = err == errNotListening // libraries subscribe again after a disconnect, but not after an error
			return err
		}
	}
	for _, name := range r.args {
		c.client.channels[channel{string(name), isPattern}] = true
		r.subscription(name)
	}
	return nil
}

// newChannels returns the names that a connection does not hold yet, the patterns among them compiled. It fails if they exceed a limit.
func newChannels(held map[channel]bool, names [][]byte, isPattern bool) (map[channel]*glob, error) {
	sizeBytes := 0
	for ch := range held {
		sizeBytes += len(ch.name)
	}
	added := map[channel]*glob{}
	for _, name := range names {
		ch := channel{string(name), isPattern}
		if _, isAdded := added[ch]; isAdded || held[ch] {
			continue
		}
		var err error
		switch added[ch], sizeBytes = nil, sizeBytes+len(name); {
		case len(held)+len(added) > channelsMax:
			err = replyError(fmt.Sprintf("ERR the limit is %d subscriptions for one connection: unsubscribe, or use another connection", channelsMax))
		case sizeBytes > channelBytesMax:
			const text = "ERR the limit is %d bytes of subscription names for one connection: unsubscribe, or use shorter names"
			err = replyError(fmt.Sprintf(text, channelBytesMax))
		case isPattern:
			added[ch], err = compileGlob(ch.name, false)
		}
		if err != nil {
			return nil, err
		}
	}
	return added, nil
}

// unsubscribe is UNSUBSCRIBE and PUNSUBSCRIBE.
func unsubscribe(c *conn, r *request) {
	isPattern, names := r.command.name == "punsubscribe", r.args
	if len(names) == 0 {
		for ch := range c.client.channels {
			if ch.isPattern == isPattern {
				names = append(names, []byte(ch.name))
			}
		}
	}
	var left []channel
	for _, name := range names {
		if ch := (channel{string(name), isPattern}); c.client.channels[ch] {
			delete(c.client.channels, ch)
			left = append(left, ch)
		}
		r.subscription(name)
	}
	if len(names) == 0 {
		r.subscription(nil)
	}
	c.server.hub.remove(c.client.app, c.inbox, left)
}

// subscription confirms a change to one channel, with the client's number of subscriptions.
func (r *request) subscription(name []byte) {
	r.reply.push(3)
	r.reply.text(r.command.name)
	r.reply.valueOrNull(name, name != nil)
	r.reply.int(int64(len(r.conn.client.channels)))
}

// whileSubscribed returns Redis's error for a command that a subscribed RESP2 client may not send.
func whileSubscribed(name string) string {
	return "ERR Can't execute '" + name + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
}

// listChannels is PUBSUB CHANNELS [PATTERN].
func listChannels(c *conn, r *request) {
	if len(r.args) > 2 {
		r.reply.fail("ERR unknown subcommand or wrong number of arguments for '" + shownWord(r.args[0], wordShownMax) + "'. Try PUBSUB HELP.")
		return
	}
	names := c.server.hub.channels(c.client.app)
	if len(r.args) == 2 {
		pattern, err := compileGlob(string(r.args[1]), false)
		if err != nil {
			r.reply.fail(errorText(err))
			return
		}
		names = slices.DeleteFunc(names, func(name string) bool { return !matchesChannel(pattern, name) })
	}
	r.reply.texts(names)
}

// countSubscribers is PUBSUB NUMSUB.
func countSubscribers(c *conn, r *request) {
	r.reply.array(2 * len(r.args[1:]))
	for _, name := range r.args[1:] {
		r.reply.bulk(name)
		r.reply.int(int64(c.server.hub.subscribers(c.client.app, string(name))))
	}
}

// countPatterns is PUBSUB NUMPAT.
func countPatterns(c *conn, r *request) {
	_, patterns := c.server.hub.topics(c.client.app)
	r.reply.int(int64(patterns))
}
