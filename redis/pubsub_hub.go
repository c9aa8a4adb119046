package redis

import (
	"fmt"
	"maps"
	"slices"
	"sync"
)

// Many clients of a server subscribe to the same channels. They share their followers, so that the traffic between nodes does not grow with
// the number of subscribers.

// Bounds on the subscriptions of a server.
const (
	subscriptionsMax     = 100_000
	subscriptionBytesMax = 16 << 20 // subscriptionBytesMax bounds the total length of the distinct names.
	// patternCostMax bounds the memory of the different patterns, and the time to match a message. A pattern costs 1 for each 64 bytes.
	patternCostMax = 4096
)

// hub has the subscriptions of a server's clients, and passes messages from the followers to their inboxes.
type hub struct {
	following following

	mu   sync.RWMutex // mu guards the fields below, and all audiences.
	apps map[string]*audience
	used hubUsage
}

// hubUsage is what counts against the limits of a server.
type hubUsage struct{ subscriptions, nameBytes, patternCost int }

// audience has the subscriptions of one application; at least one.
type audience struct {
	channels, patterns map[string]*topic
	followers          [sources]*follower // followers has nil for a source that no topic needs.
}

// topic is a channel or pattern with at least one subscriber.
type topic struct {
	channel
	pattern *glob // pattern is nil for a channel.
	inboxes map[*inbox]struct{}
}

func (a *audience) topicsLike(ch channel) map[string]*topic {
	if ch.isPattern {
		return a.patterns
	}
	return a.channels
}

// count adds (1) or subtracts (-1) a topic, without its subscriptions.
func (u *hubUsage) count(sign int, ch channel, pattern *glob) {
	if u.nameBytes += sign * len(ch.name); pattern != nil {
		u.patternCost += sign * pattern.Cost()
	}
}

func (u *hubUsage) check() error {
	const text = "ERR the limit is %d %s for one node or proxy: unsubscribe, or connect to another"
	switch {
	case u.subscriptions > subscriptionsMax:
		return replyError(fmt.Sprintf(text, subscriptionsMax, "subscriptions"))
	case u.nameBytes > subscriptionBytesMax:
		return replyError(fmt.Sprintf(text, subscriptionBytesMax, "bytes of subscription names"))
	case u.patternCost > patternCostMax:
		return replyError(fmt.Sprintf(text, patternCostMax, "different patterns, long ones counting once for each 64 bytes,"))
	}
	return nil
}

// add subscribes an inbox to channels that it does not have, all or none, and returns the followers that these need.
func (h *hub) add(app string, in *inbox, channels map[channel]*glob) (needed []*follower, err error) {
	if len(channels) == 0 {
		return nil, nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	a, used := h.apps[app], h.used
	if a == nil {
		a = &audience{channels: map[string]*topic{}, patterns: map[string]*topic{}}
	}
	for ch, pattern := range channels {
		if used.subscriptions++; a.topicsLike(ch)[ch.name] == nil {
			used.count(1, ch, pattern)
		}
	}
	if err := used.check(); err != nil {
		return nil, err
	}
	h.apps[app], h.used = a, used
	for ch, pattern := range channels {
		topics := a.topicsLike(ch)
		if topics[ch.name] == nil {
			topics[ch.name] = &topic{ch, pattern, map[*inbox]struct{}{}}
		}
		topics[ch.name].inboxes[in] = struct{}{}
		for _, from := range sourcesOf(ch) {
			if a.followers[from] == nil {
				a.followers[from] = h.following.start(app, from, h.deliver)
			}
			if a.followers[from].subscriptions++; !slices.Contains(needed, a.followers[from]) {
				needed = append(needed, a.followers[from])
			}
		}
	}
	return needed, nil
}

// remove ends subscriptions that an inbox has, and waits for the end of the followers that no other needs.
func (h *hub) remove(app string, in *inbox, channels []channel) {
	if len(channels) == 0 {
		return
	}
	for _, f := range h.drop(app, in, channels) {
		f.stop()
	}
}

func (h *hub) drop(app string, in *inbox, channels []channel) (unused []*follower) {
	h.mu.Lock()
	defer h.mu.Unlock()
	a := h.apps[app]
	for _, ch := range channels {
		t := a.topicsLike(ch)[ch.name]
		delete(t.inboxes, in)
		if h.used.subscriptions--; len(t.inboxes) == 0 {
			delete(a.topicsLike(ch), ch.name)
			h.used.count(-1, ch, t.pattern)
		}
		for _, from := range sourcesOf(ch) {
			f := a.followers[from]
			if f.subscriptions--; f.subscriptions == 0 {
				a.followers[from], unused = nil, append(unused, f)
			}
		}
	}
	if len(a.channels)+len(a.patterns) == 0 {
		delete(h.apps, app)
	}
	return unused
}

// deliver puts a message into the inboxes of its subscribers. It never waits for one.
func (h *hub) deliver(f *follower, m *message) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	a := h.apps[f.app]
	if a == nil || a.followers[f.source] != f { // it is stopping, and its successor may get the same message
		return
	}
	a.match(m.channel, func(t *topic) {
		if f.source == sourceMessages || t.wantsKeyEvents() {
			for in := range t.inboxes {
				in.put(delivery{m, t.channel})
			}
		}
	})
}

// match visits the topics that a channel belongs to: as in Redis, the channel itself first.
func (a *audience) match(name string, visit func(*topic)) {
	if t := a.channels[name]; t != nil {
		visit(t)
	}
	for _, t := range a.patterns {
		if matchesChannel(t.pattern, name) {
			visit(t)
		}
	}
}

// matchesChannel is glob.matches, except that "*" is no special case: in Redis it does not match the empty channel name.
func matchesChannel(pattern *glob, name string) bool {
	return pattern.matches(name) && (name != "" || !pattern.BeginsWithStar())
}

// read calls look with the audience of an application, unless it has none.
func (h *hub) read(app string, look func(*audience)) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	if a := h.apps[app]; a != nil {
		look(a)
	}
}

// receivers returns the number of subscriptions that a message on a channel reaches.
func (h *hub) receivers(app, name string) (count int) {
	h.read(app, func(a *audience) { a.match(name, func(t *topic) { count += len(t.inboxes) }) })
	return count
}

// subscribers is receivers without the patterns.
func (h *hub) subscribers(app, name string) (count int) {
	h.read(app, func(a *audience) {
		if t := a.channels[name]; t != nil {
			count = len(t.inboxes)
		}
	})
	return count
}

// channels returns the channels that have subscribers, sorted.
func (h *hub) channels(app string) (names []string) {
	h.read(app, func(a *audience) { names = slices.Collect(maps.Keys(a.channels)) })
	slices.Sort(names)
	return names
}

// topics returns the numbers of channels and patterns that have subscribers.
func (h *hub) topics(app string) (channels, patterns int) {
	h.read(app, func(a *audience) { channels, patterns = len(a.channels), len(a.patterns) })
	return channels, patterns
}

// subscriptions returns the number of subscriptions of all applications.
func (h *hub) subscriptions() int {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.used.subscriptions
}
