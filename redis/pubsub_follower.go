package redis

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/internal/feed"
	"github.com/sessnode/sessnode/internal/usertext"
	"github.com/sessnode/sessnode/replica"
)

// A message may be published through any node, and a key expires on its primary. So a server with subscribers follows the feeds of all
// nodes.

// source is a kind of notice. Each has its own follower, so that a subscriber of plain channels is not sent the end of every key, and a
// mass expiry cannot push messages out of the nodes' rings.
type source int

const (
	sourceMessages source = iota
	sourceKeyEvents
	sources
)

// sourcesOf returns the sources that a subscription needs. Clients may publish on the channels of keyspace notifications too.
func sourcesOf(ch channel) []source {
	if ch.wantsKeyEvents() {
		return []source{sourceMessages, sourceKeyEvents}
	}
	return []source{sourceMessages}
}

const (
	// listenTimeout is how long a new follower may take to listen on all slots. Other commands wait as long for a primary.
	listenTimeout = 5 * time.Second
	// troubleWarnPeriod is how long a failure to listen is shown as a warning. The first after such a pause is logged.
	troubleWarnPeriod = time.Minute
)

const errNotListening replyError = "LOADING the subscription cannot reach the cluster at the moment, connect again"

// following is what the followers of a server share.
type following struct {
	store Store
	log   *slog.Logger
	gaps  atomic.Uint64 // gaps counts how often subscribers may have missed messages.

	mu        sync.Mutex // mu guards the fields below.
	trouble   string     // trouble says why a follower does not hear all nodes.
	troubleAt time.Time
}

// follower listens to the feeds of all nodes, for one source of one application. The hub stops it with its last subscription.
type follower struct {
	*following
	app           string
	source        source
	subscriptions int // subscriptions counts those that need the follower. hub.mu guards it.

	stop           func() // stop returns when the follower's goroutine has ended.
	hears, isReady atomic.Bool
	once           sync.Once
	decided        chan struct{} // decided is closed when SUBSCRIBE need not wait any longer.
	refusal        error         // refusal is set before that if the store does not admit the application.
}

// start runs a follower, which calls deliver for each message.
func (s *following) start(app string, from source, deliver func(*follower, *message)) *follower {
	f := &follower{following: s, app: app, source: from, decided: make(chan struct{})}
	conf := feed.Config{App: app, Messages: from == sourceMessages, Ends: from == sourceKeyEvents, Missed: f.missed, Failed: f.failed}
	conf.Ready = func() {
		f.isReady.Store(true)
		f.decide(nil)
	}
	conf.Notice = func(n replica.Notice) {
		if n.Kind == replica.NoticeMessage {
			deliver(f, &message{n.Name, string(n.Data)})
			return
		}
		for _, m := range keyEvents(&n) {
			deliver(f, m)
		}
	}
	f.stop = background.Go(context.Background(), func(ctx context.Context) { feed.Follow(ctx, s.store, conf) })
	return f
}

// await returns nil once the follower listens on all slots. It also does if some slots cannot be heard for a while, because many programs
// subscribe when they start and work without the messages; that counts as a gap, and raises a warning.
func (f *follower) await(ctx context.Context) error {
	select {
	case <-f.decided:
	case <-ctx.Done():
		return errNotListening
	case <-time.After(listenTimeout):
		if !f.hears.Load() {
			return errNotListening
		}
		f.warn("some slots have no primary that answers")
		f.decide(nil)
	}
	return f.refusal
}

func (f *follower) decide(refusal error) {
	f.once.Do(func() {
		if f.refusal = refusal; refusal == nil && !f.isReady.Load() {
			f.gaps.Add(1)
		}
		close(f.decided)
	})
}

func (f *follower) isDecided() bool {
	select {
	case <-f.decided:
		return true
	default:
		return false
	}
}

// missed is also called for the slots of each node that the follower begins to hear, which is no gap before the first confirmation.
func (f *follower) missed([]uint32) {
	if f.hears.Store(true); f.isDecided() {
		f.gaps.Add(1)
	}
}

// failed warns of the errors that last. Those of a failover pass, and show as a gap.
func (f *follower) failed(err error) {
	switch {
	case lacksFeed(err):
		f.warn(err.Error())
		f.decide(nil)
	case errors.Is(err, replica.ErrForbidden) && !f.isDecided():
		f.decide(err)
	case errors.Is(err, replica.ErrForbidden), errors.Is(err, replica.ErrOverCapacity), f.isDecided() && !f.isReady.Load():
		f.warn(err.Error())
	}
}

func (f *follower) warn(cause string) {
	s, cause := f.following, usertext.Printable(cause, remedyRunesMax)
	s.mu.Lock()
	isNew := time.Since(s.troubleAt) >= troubleWarnPeriod
	s.trouble, s.troubleAt = cause, time.Now()
	s.mu.Unlock()
	if isNew {
		s.log.Warn("redis: subscribers miss messages", "app", f.app, "cause", cause)
	}
}

// warnings describes a recent failure to listen.
func (s *following) warnings() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.troubleAt) >= troubleWarnPeriod {
		return nil
	}
	return []string{"Redis subscribers miss messages: " + s.trouble}
}
