package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/sessnode/sessnode/internal/cover"
	"github.com/sessnode/sessnode/internal/event"
	"github.com/sessnode/sessnode/internal/feed"
	"github.com/sessnode/sessnode/internal/sessions"
	"github.com/sessnode/sessnode/internal/sleep"
	"github.com/sessnode/sessnode/replica"
)

// GroupConfig describes a consumer group and one of its consumers; see [Subscribe]. Only Name is required. The fields from Kinds to
// Observer belong to the group: the consumer that subscribed last sets them for all, for the events that follow.
type GroupConfig struct {
	// Name has 1 to 64 letters, digits, dots, underscores and hyphens. Consumers with the same App and Name share the events.
	Name string
	// App is the application whose sessions the events are about. Default: the store's, else [AppDefault].
	App string
	// Kinds selects the events. Default: all. Every group gets EventDropped.
	Kinds []EventKind
	// Contents adds the session's last contents to EventDestroyed and EventExpired.
	Contents bool
	// Retention is how long an event waits for a handler to succeed, from a second to 30 days. Default: 24 hours. A group without
	// consumers is deleted after six to seven times as long, but not within eight minutes.
	Retention time.Duration
	// Pattern selects the sessions whose Redis key matches it, in any database. It is a glob as in KEYS, such as "sess:*", of at most 256
	// bytes. The key of a session of this library is its id. Default: all.
	Pattern string
	// Attempts is the number of deliveries after which an event is given up, and the group gets [DroppedAttempts] in its place. The count is
	// that of Event.Attempt. Default: no limit.
	Attempts int
	// Observer marks a group that only looks on for a while. Its backlog is small, and takes no room from the other groups.
	Observer bool

	// Concurrency is how many calls of the handler run at once, at most 4,096. Default: 64.
	Concurrency int
	// Timeout is how long this consumer has for an event before the group gets it again, from a second to an hour. The handler's context
	// ends after nine tenths of it. Default: 30 seconds.
	Timeout time.Duration
	// Codec decodes attributes for [EventValue]. Default: [JSON].
	Codec Codec
	// Log receives failures of handlers and of the store. Default: [slog.Default].
	Log *slog.Logger
}

const (
	concurrencyDefault, concurrencyMax   = 64, 4096
	eventTimeoutDefault, eventTimeoutMin = 30 * time.Second, time.Second
)

// Validate reports the first invalid field. The error matches [ErrBadRequest].
func (c GroupConfig) Validate() error {
	c = c.withDefaults()
	g := event.Group{Name: c.Name, Options: c.options()}
	err := g.Validate()
	switch {
	case len(c.App) > replica.AppLenMax:
		err = fmt.Errorf("application name of %d bytes, limit %d", len(c.App), replica.AppLenMax)
	case c.Concurrency < 1 || c.Concurrency > concurrencyMax:
		err = fmt.Errorf("concurrency of %d: use 1 to %d", c.Concurrency, concurrencyMax)
	case c.Timeout < eventTimeoutMin || c.Timeout > replica.ConsumeLeaseMax:
		err = fmt.Errorf("timeout of %v: use %v to %v", c.Timeout, eventTimeoutMin, replica.ConsumeLeaseMax)
	}
	for _, k := range c.Kinds {
		if k < EventCreated || k > EventDropped {
			err = fmt.Errorf("%v is no kind of event", k)
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBadRequest, err)
	}
	return nil
}

func (c GroupConfig) withDefaults() GroupConfig {
	c.Retention = cmp.Or(c.Retention, event.RetentionDefault)
	c.Concurrency = cmp.Or(c.Concurrency, concurrencyDefault)
	c.Timeout = cmp.Or(c.Timeout, eventTimeoutDefault)
	c.Log = cmp.Or(c.Log, slog.Default())
	if c.Codec == nil {
		c.Codec = JSON{}
	}
	return c
}

func (c GroupConfig) options() event.Options {
	o := event.Options{Contents: c.Contents, Retention: c.Retention, Pattern: c.Pattern, Attempts: c.Attempts, Observer: c.Observer}
	for _, k := range c.Kinds {
		o.Kinds |= event.KindsOf(event.Kind(k))
	}
	return o
}

// DeleteGroup deletes a consumer group and the events that wait for it. An empty app is the store's. Close the group's subscriptions
// first, or they register it again. It is no error if there is no such group.
//
// It waits for every slot, and fails, as [Subscribe] does. It also fails with [ErrPartial] if an unreachable member may still hold the
// group. After an error a part of the group may remain; repeat the call.
func DeleteGroup(ctx context.Context, store Store, app, name string) error {
	g, err := newGroup(store, GroupConfig{App: app, Name: name, Log: slog.New(slog.DiscardHandler)})
	if err == nil {
		_, err = g.settle(ctx, replica.Consume{Delete: true})
	}
	if err != nil {
		return fmt.Errorf("delete group %.80q: %w", name, err)
	}
	return nil
}

// group sends the requests of a consumer group.
type group struct {
	lister      Lister
	conf        GroupConfig // conf has its defaults filled in.
	options     event.Options
	sinceMillis int64

	mu       sync.Mutex // mu guards warnedAt.
	warnedAt map[string]time.Time
}

const (
	pollIdle = 200 * time.Millisecond // pollIdle is the pause after a failure, or after a node had no events.
	pollSoon = 10 * time.Millisecond  // pollSoon is the pause if a node may have more events, which gather meanwhile.
	// warnEvery is how often a problem that lasts is logged.
	warnEvery = time.Minute
)

var errNoEvents = fmt.Errorf("%w: a member of the cluster runs a release without session events; upgrade all members", errors.ErrUnsupported)

func newGroup(store Store, conf GroupConfig) (*group, error) {
	lister, ok := store.(Lister)
	if !ok {
		return nil, fmt.Errorf("%w: a %T is no Lister, and has no events", errors.ErrUnsupported, store)
	}
	conf.App = cmp.Or(conf.App, appOf(store))
	if err := conf.Validate(); err != nil {
		return nil, err
	}
	conf = conf.withDefaults()
	conf.Log = conf.Log.With("app", conf.App, "group", conf.Name)
	return &group{lister: lister, conf: conf, options: conf.options(), sinceMillis: time.Now().UnixMilli(), warnedAt: map[string]time.Time{}}, nil
}

// ask sends a request to the primary of a slot. Without an error the result has Consumed.
func (g *group) ask(ctx context.Context, slot uint32, c replica.Consume) (replica.Result, error) {
	c.Group, c.Options, c.SinceMillis = g.conf.Name, g.options, g.sinceMillis
	res, err := answer(g.lister.List(ctx, &replica.List{Slot: slot, App: g.conf.App, Prefix: feed.NoPrefix, After: feed.NoPrefix, Consume: &c}))
	if err == nil && (res.Consumed == nil || res.Consumed.Unsupported) {
		err = errNoEvents
	}
	return res, err
}

// mayPass reports whether a request that failed with err may succeed later.
func mayPass(err error) bool {
	return errors.Is(err, errNoEvents) || Unreachable(err) && !errors.Is(err, ErrClosed)
}

// warn logs why a request failed, unless it has logged the same message recently.
func (g *group) warn(message string, err error) {
	if errors.Is(err, errNoEvents) {
		message = "the consumer group waits until all members have session events"
	}
	g.mu.Lock()
	at, warned := g.warnedAt[message]
	isDue := !warned || time.Since(at) >= warnEvery
	if isDue {
		g.warnedAt[message] = time.Now()
	}
	g.mu.Unlock()
	if isDue {
		g.conf.Log.Warn(message, "error", err)
	}
}

// slots returns the number of slots, as soon as the store knows it.
func (g *group) slots(ctx context.Context) (int, error) {
	for {
		n, err := g.lister.Slots(ctx)
		if err == nil || !mayPass(err) {
			return n, err
		}
		if !sleep.For(ctx, pollIdle) {
			return 0, fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

// checkMembers refuses options that a member would ignore.
func (g *group) checkMembers(ctx context.Context, store Store) error {
	if g.options.Pattern == "" && g.options.Attempts == 0 {
		return nil
	}
	for {
		switch err := (sessions.User{Store: store, App: g.conf.App, Name: g.conf.Name}).CheckMembers(ctx); { // Any name will do.
		case errors.Is(err, sessions.ErrOldMembers):
			return fmt.Errorf("%w: a member runs an older release: upgrade all nodes before you use a key pattern or a limit of attempts",
				errors.ErrUnsupported)
		case err == nil || !mayPass(err):
			return err
		case !sleep.For(ctx, pollIdle):
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

// register registers the group in every slot, and then marks it as established. It looks at all slots first, because a slot that has lost
// the group reports that only if it is told that the group is not new.
func (g *group) register(ctx context.Context) (isNew bool, err error) {
	before, err := g.settle(ctx, replica.Consume{Inspect: true})
	if err == nil && !before.established {
		_, err = g.settle(ctx, replica.Consume{})
	}
	if err == nil {
		_, err = g.settle(ctx, replica.Consume{Established: true})
	}
	return !before.established && !before.registered, err
}

// traces is what an inspection has found of a group in any slot.
type traces struct{ registered, established bool }

// settle repeats a request that inspects, registers or deletes the group until that is done and durable in every slot.
func (g *group) settle(ctx context.Context, c replica.Consume) (traces, error) {
	slots, err := g.slots(ctx)
	if err != nil {
		return traces{}, err
	}
	asking, stop := context.WithCancel(ctx)
	defer stop()
	p := &settling{isDone: make([]bool, slots), left: slots}
	cover.Run(asking, slots, func(anchor uint32) cover.Poll {
		var pause time.Duration
		return func(ctx context.Context) ([]uint32, error) {
			sleep.For(ctx, pause)
			res, err := g.ask(ctx, anchor, c)
			switch {
			case ctx.Err() != nil:
				return nil, ctx.Err()
			case p.add(&res, err):
				stop()
			case err != nil:
				g.warn("the consumer group is not registered in all slots yet", err)
				sleep.For(ctx, pollIdle)
			case res.Consumed.Unfinished > 0:
				pause = min(pause+time.Millisecond, pollSoon)
			default:
				pause = pollIdle // the node may get more slots
			}
			return res.Slots, err
		}
	})
	switch {
	case p.left == 0 && c.Delete && p.partial:
		return p.found, ErrPartial
	case p.left == 0:
		return p.found, nil
	case p.refusal != nil:
		return p.found, p.refusal
	}
	return p.found, fmt.Errorf("%d of %d slots have not confirmed it: %w: %w", p.left, slots, ctx.Err(), cmp.Or(p.failure, error(ErrUnavailable)))
}

// settling is the progress of group.settle.
type settling struct {
	mu      sync.Mutex // mu guards the fields below.
	isDone  []bool     // isDone is indexed by slot.
	left    int        // left counts the slots that are not done.
	partial bool       // partial means that an answer had replica.Result.Partial set.
	failure error      // failure is the last temporary error.
	refusal error      // refusal is a permanent error.
	found   traces
}

// add takes an answer, and reports whether settling is over.
func (p *settling) add(res *replica.Result, err error) (isOver bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err != nil && mayPass(err):
		p.failure = err
	case err != nil:
		p.refusal = err
	case res.Consumed.Unfinished == 0:
		p.partial = p.partial || res.Partial
		p.found = traces{p.found.registered || res.Consumed.Group != nil, p.found.established || res.Consumed.Established}
		for _, slot := range res.Slots {
			if int(slot) < len(p.isDone) && !p.isDone[slot] {
				p.isDone[slot], p.left = true, p.left-1
			}
		}
	}
	return p.left == 0 || p.refusal != nil
}
