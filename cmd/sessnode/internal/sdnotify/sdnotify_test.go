package sdnotify

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// fakeNode is a node whose state the test sets.
type fakeNode struct {
	ready    atomic.Bool
	draining chan struct{}
	lock     chan struct{} // full while the node's lock is held
}

func newFakeNode(ready bool) *fakeNode {
	p := &fakeNode{draining: make(chan struct{}), lock: make(chan struct{}, 1)}
	p.ready.Store(ready)
	return p
}

func (p *fakeNode) Ready() (bool, string) {
	p.lock <- struct{}{}
	defer func() { <-p.lock }()
	return p.ready.Load(), "belongs to\nno cluster yet"
}

func (p *fakeNode) Draining() <-chan struct{} { return p.draining }

// messageLog records the messages sent.
type messageLog struct {
	mu   sync.Mutex // guards told
	told []string
}

func (l *messageLog) send(text string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.told = append(l.told, strings.ReplaceAll(text, "\n", " | "))
	return nil
}

// take returns the messages sent since the last call.
func (l *messageLog) take() []string {
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	told := l.told
	l.told = nil
	return told
}

func TestNotifyEachChangeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, l := newFakeNode(false), &messageLog{}
		m := &serviceManager{stoppingText: "draining: handing over what this node holds", send: l.send, log: slog.New(slog.DiscardHandler)}
		end, done := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(done)
			m.follow(nil, end, n)
		}()
		expect := func(what string, want ...string) {
			t.Helper()
			if diff := cmp.Diff(want, l.take()); diff != "" {
				t.Errorf("%s (-want +got):\n%s", what, diff)
			}
		}
		expect("at the start", "STATUS=not ready: belongs to no cluster yet | EXTEND_TIMEOUT_USEC=30000000")
		n.ready.Store(true)
		time.Sleep(startCheckEvery)
		expect("when it is ready", "READY=1 | STATUS=ready")
		time.Sleep(time.Minute)
		expect("while nothing changes")
		n.ready.Store(false)
		time.Sleep(checkEvery)
		expect("when it is not ready any more", "STATUS=not ready: belongs to no cluster yet")
		close(n.draining)
		expect("when it drains", "STOPPING=1 | STATUS=draining: handing over what this node holds | EXTEND_TIMEOUT_USEC=30000000")
		time.Sleep(checkEvery)
		expect("while it drains", "EXTEND_TIMEOUT_USEC=30000000")
		close(end)
		<-done
	})
}

// STOPPING=1 is sent right after a signal, also if the node leaves at once.
func TestNotifyStoppingAfterSignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, l := newFakeNode(true), &messageLog{}
		m := &serviceManager{stoppingText: "draining: handing over what this node holds", send: l.send, log: slog.New(slog.DiscardHandler)}
		ctx, cancel := context.WithCancel(t.Context())
		end, done := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(done)
			m.follow(ctx.Done(), end, n)
		}()
		l.take()
		cancel()
		if got := l.take(); len(got) != 1 || !strings.HasPrefix(got[0], "STOPPING=1 | ") {
			t.Errorf("after the signal: %q", got)
		}
		close(end)
		<-done
	})
}

// A node whose lock is stuck sends no watchdog messages.
func TestNoWatchdogMessageFromHungNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, l := newFakeNode(true), &messageLog{}
		m := &serviceManager{stoppingText: "draining: handing over what this node holds", send: l.send, watchdog: 3 * time.Second, log: slog.New(slog.DiscardHandler)}
		end, done := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(done)
			m.follow(nil, end, n)
		}()
		time.Sleep(2500 * time.Millisecond)
		want := []string{"READY=1 | STATUS=ready | WATCHDOG=1", "WATCHDOG=1", "WATCHDOG=1"}
		if diff := cmp.Diff(want, l.take()); diff != "" {
			t.Errorf("alive (-want +got):\n%s", diff)
		}
		n.lock <- struct{}{}
		time.Sleep(time.Minute)
		if got := l.take(); got != nil {
			t.Errorf("stuck: %q", got)
		}
		<-n.lock
		close(end)
		<-done
	})
}

// A message that was not sent is repeated. Only the first failure is logged.
// A node can be set aside for any time, from its start or later. The service manager must neither kill it nor lack the reason.
func TestNodeThatIsNotReadyIsKeptAlive(t *testing.T) {
	for wasReady, want := range map[bool]string{
		false: "STATUS=not ready: is set aside\nEXTEND_TIMEOUT_USEC=30000000\nWATCHDOG=1",
		true:  "STATUS=not ready: is set aside\nWATCHDOG=1",
	} {
		m := serviceManager{watchdog: 30 * time.Second, ready: wasReady}
		if got := m.message(false, false, "is set aside"); got != want {
			t.Errorf("was ready %v: got %q, want %q", wasReady, got, want)
		}
	}
}

func TestNotifyRetriesAfterFailure(t *testing.T) {
	var log bytes.Buffer
	lost := errors.New("queue is full")
	var sent []string
	m := &serviceManager{log: slog.New(slog.NewTextHandler(&log, nil)), send: func(text string) error {
		sent = append(sent, text)
		return lost
	}}
	m.notify(true, false, "")
	m.notify(true, false, "")
	lost = nil
	m.notify(true, false, "")
	m.notify(true, false, "")
	if diff := cmp.Diff([]string{"READY=1\nSTATUS=ready", "READY=1\nSTATUS=ready", "READY=1\nSTATUS=ready"}, sent); diff != "" {
		t.Errorf("sent (-want +got):\n%s", diff)
	}
	if got := strings.Count(log.String(), "queue is full"); got != 1 {
		t.Errorf("logged %d times:\n%s", got, &log)
	}
}

func TestWatchdogTime(t *testing.T) {
	own := strconv.Itoa(os.Getpid())
	for _, c := range []struct {
		usec, pid string
		want      time.Duration
	}{
		{"", "", 0}, {"30000000", "", 30 * time.Second}, {"30000000", own, 30 * time.Second},
		{"30000000", "1", 0}, {"soon", "", 0}, {"-1", "", 0},
	} {
		t.Setenv("WATCHDOG_USEC", c.usec)
		t.Setenv("WATCHDOG_PID", c.pid)
		if got := watchdogTime(); got != c.want {
			t.Errorf("%q for %q: %v, want %v", c.usec, c.pid, got, c.want)
		}
	}
}

// If the node ends before its state is checked again, STOPPING=1 is still sent.
func TestNotifyStoppingWhenNodeEndsAtOnce(t *testing.T) {
	over := make(chan struct{})
	close(over)
	for range 20 { // select chooses at random among ready channels
		var told []string
		m := &serviceManager{stoppingText: "draining: handing over what this node holds", send: func(text string) error { told = append(told, text); return nil }, log: slog.New(slog.DiscardHandler)}
		m.follow(over, over, newFakeNode(true))
		if last := told[len(told)-1]; !strings.Contains(last, "STOPPING=1") {
			t.Fatalf("the last word is %q", last)
		}
	}
}

func TestNodeThatIsReplacedDoesNotStopTheService(t *testing.T) {
	over := make(chan struct{})
	close(over)
	var told []string
	m := &serviceManager{send: func(text string) error { told = append(told, text); return nil }, log: slog.New(slog.DiscardHandler)}
	m.follow(make(chan struct{}), over, newFakeNode(false))
	if all := strings.Join(told, "\n"); strings.Contains(all, "STOPPING=1") {
		t.Errorf("the service manager was told %q", all)
	}
}
