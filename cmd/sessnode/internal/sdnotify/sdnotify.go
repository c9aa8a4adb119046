package sdnotify

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/sessnode/sessnode/internal/background"
)

// Timing of messages to the service manager.
const (
	startCheckEvery = 100 * time.Millisecond // between two checks until the node is ready
	checkEvery      = time.Second            // between two checks after that
	Extension       = 30 * time.Second       // extension of the start or stop timeout that each message requests
	sendTimeout     = time.Second            // limit for sending a message
)

// State is the state of a node or proxy, as reported to the service manager.
type State interface {
	Ready() (ready bool, reason string)
	Draining() <-chan struct{}
}

// serviceManager is the process that started this one, and speaks the protocol of sd_notify(3). It is not safe for
// concurrent use.
type serviceManager struct {
	send     func(text string) error
	watchdog time.Duration // restarts the process after this time without a message; 0: never
	log      *slog.Logger

	stoppingText string // the status while the process stops

	ready, stopping bool   // as last sent
	status          string // as last sent
	failed          bool   // the last message was not sent
}

// Start reports the node's state to the service manager, if there is one, until stop is called. ctx is done when the
// node has been told to stop.
func Start(ctx context.Context, n State, stoppingText string, log *slog.Logger) (stop func()) {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return func() {}
	}
	conn, err := net.Dial("unixgram", path) // a path that begins with @ is an abstract socket
	if err != nil {
		log.Warn("cannot connect to the service manager", "error", err)
		return func() {}
	}
	m := &serviceManager{send: sender(conn), watchdog: watchdogTime(), stoppingText: stoppingText, log: log}
	return background.Go(context.Background(), func(running context.Context) { // owns m and conn
		defer conn.Close()
		m.follow(ctx.Done(), running.Done(), n)
	})
}

// ExtendStart asks the service manager, if there is one, for more time to start, and reports the reason. It is for use while no node is
// running. It also notifies the watchdog, which is on if an earlier node of the process was ready.
func ExtendStart(reason string) {
	conn, err := net.Dial("unixgram", os.Getenv("NOTIFY_SOCKET"))
	if err != nil {
		return // no service manager; Start logs other errors
	}
	defer conn.Close()
	_ = sender(conn)(fmt.Sprintf("STATUS=%s\nEXTEND_TIMEOUT_USEC=%d\nWATCHDOG=1", notReadyText(reason), Extension.Microseconds()))
}

// sender returns a function that sends a message, which is lines of NAME=VALUE.
func sender(conn net.Conn) func(string) error {
	return func(text string) error {
		if err := conn.SetWriteDeadline(time.Now().Add(sendTimeout)); err != nil {
			return err
		}
		_, err := conn.Write([]byte(text))
		return err
	}
}

// watchdogTime returns the service manager's watchdog timeout, or 0 if the watchdog is off.
func watchdogTime() time.Duration {
	if pid := os.Getenv("WATCHDOG_PID"); pid != "" && pid != strconv.Itoa(os.Getpid()) {
		return 0 // meant for a parent process, whose environment this one inherited
	}
	usec, err := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64)
	if err != nil || usec < 0 {
		return 0
	}
	return time.Duration(usec) * time.Microsecond
}

// follow reports the node's state until end is closed, and finally that the process is stopping.
func (m *serviceManager) follow(asked, end <-chan struct{}, n State) {
	draining, stopping := n.Draining(), false
	for {
		ready, reason := n.Ready() // blocks if the node hangs, so that the watchdog fires
		m.notify(ready, stopping, reason)
		select {
		case <-time.After(m.pause()):
		case <-asked:
			asked, stopping = nil, true
		case <-draining:
			draining, stopping = nil, true
		case <-end:
			// The node may have left before asked or draining was received. If neither is closed, the process may start another node, and the
			// service manager would kill it after STOPPING=1.
			if isClosed(asked) || isClosed(draining) {
				m.notify(false, true, "")
			}
			return
		}
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// pause returns the time until the next check.
func (m *serviceManager) pause() time.Duration {
	pause := checkEvery
	if !m.ready {
		pause = startCheckEvery
	}
	if m.watchdog > 0 {
		pause = min(pause, m.watchdog/3)
	}
	return max(pause, time.Millisecond)
}

// notify sends what has changed. The first of several failures in a row is logged.
func (m *serviceManager) notify(ready, stopping bool, reason string) {
	text := m.message(ready, stopping, reason)
	if text == "" {
		return
	}
	err := m.send(text)
	if err != nil && !m.failed {
		m.log.Warn("cannot notify the service manager", "error", err)
	}
	m.failed = err != nil
	if err == nil {
		m.ready, m.stopping, m.status = m.ready || ready, stopping, m.statusText(ready, stopping, reason)
	}
}

// message returns the lines to send: what has changed, and what must be repeated. It returns "" if there is nothing.
func (m *serviceManager) message(ready, stopping bool, reason string) string {
	var lines []string
	if ready && !m.ready {
		lines = append(lines, "READY=1")
	}
	if stopping && !m.stopping {
		lines = append(lines, "STOPPING=1")
	}
	if status := m.statusText(ready, stopping, reason); status != m.status {
		lines = append(lines, "STATUS="+status)
	}
	if stopping || !ready && !m.ready { // both have deadlines of their own
		lines = append(lines, fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", Extension.Microseconds()))
	}
	if m.watchdog > 0 {
		lines = append(lines, "WATCHDOG=1")
	}
	return strings.Join(lines, "\n")
}

// statusText describes the node's state in one line.
func (m *serviceManager) statusText(ready, stopping bool, reason string) string {
	switch {
	case stopping:
		return m.stoppingText
	case ready:
		return "ready"
	}
	return notReadyText(reason)
}

func notReadyText(reason string) string { return "not ready: " + strings.ReplaceAll(reason, "\n", " ") }
