package bench

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sessnode/sessnode/client"
)

// eventLedger is the handler of a consumer group. It matches the events with those that the load has caused.
type eventLedger struct {
	mu      sync.Mutex // guards the rest
	awaited map[eventKey]awaitedEvent
	delays  map[client.EventKind][]time.Duration // delays has the delays from each end to its event, since takeDelays.
	lastAt  time.Time                            // when an awaited event last arrived

	delivered       int
	missing         int // that await has given up on
	unexpected      int // repeats, and events of requests that failed
	wrong           int // too early, or with other contents
	contentsDropped int
}

type eventKey struct {
	sessionID string
	kind      client.EventKind
}

type awaitedEvent struct {
	due       time.Time // the earliest moment at which it can happen
	sizeBytes int       // sizeBytes is the size of the session's fillName attribute.
}

const (
	// eventSilenceMax is how long await waits for the next event. It is longer than the lease, after which an event is delivered again.
	eventSilenceMax = 45 * time.Second
	// eventEarlyMax allows for nodes that keep deadlines in whole milliseconds.
	eventEarlyMax = 5 * time.Millisecond
)

func newEventLedger() *eventLedger {
	return &eventLedger{awaited: map[eventKey]awaitedEvent{}, delays: map[client.EventKind][]time.Duration{}}
}

// expect announces an event before its cause is sent. A nil ledger, that of a cluster without a group, ignores it.
func (l *eventLedger) expect(key eventKey, e awaitedEvent) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.awaited[key] = e
}

// withdraw undoes expect after a failed request.
func (l *eventLedger) withdraw(key eventKey) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.awaited, key)
}

func (l *eventLedger) handle(_ context.Context, e *client.Event) error {
	now, key, sizeBytes := time.Now(), eventKey{e.SessionID, e.Kind}, len(e.Contents()[fillName])
	l.mu.Lock()
	defer l.mu.Unlock()
	want, isAwaited := l.awaited[key]
	if !isAwaited {
		if e.Kind != client.EventDropped { // what it stands for will be missing
			l.unexpected++
		}
		return nil
	}
	delete(l.awaited, key)
	l.delivered++
	l.lastAt = now
	if e.Kind == client.EventCreated {
		return nil
	}
	delay := now.Sub(want.due)
	l.delays[e.Kind] = append(l.delays[e.Kind], delay)
	if e.ContentsDropped {
		l.contentsDropped++
	}
	if delay < -eventEarlyMax || !e.ContentsDropped && sizeBytes != want.sizeBytes {
		l.wrong++
	}
	return nil
}

// await returns when all expected events have arrived, or none has for eventSilenceMax. All of them must be due.
func (l *eventLedger) await(ctx context.Context) error {
	for began := time.Now(); l != nil && !l.isSettled(began); {
		if err := wait(ctx, 2*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// isSettled reports whether an await that began then is over. If it gives up, the awaited events count as missing.
func (l *eventLedger) isSettled(began time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if min(time.Since(began), time.Since(l.lastAt)) >= eventSilenceMax {
		l.missing += len(l.awaited)
		clear(l.awaited)
	}
	return len(l.awaited) == 0
}

// takeDelays returns and forgets the times from the ends of one kind to their events, ascending.
func (l *eventLedger) takeDelays(kind client.EventKind) []time.Duration {
	l.mu.Lock()
	delays := l.delays[kind]
	delete(l.delays, kind)
	l.mu.Unlock()
	slices.Sort(delays)
	return delays
}

// report adds the counts to a result.
func (l *eventLedger) report(r *Result) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r.show("events delivered", float64(l.delivered), "")
	r.none("events missing", l.missing)
	r.none("events too early or with wrong contents", l.wrong)
	r.none("events whose contents were dropped", l.contentsDropped)
	r.show("events repeated, or of failed requests", float64(l.unexpected), "")
}
