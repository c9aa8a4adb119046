package chaos

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/chaos/history"
)

// Limits of the connections to the Redis listeners.
const (
	redisDialTimeout  = time.Second
	redisReplyTimeout = 12 * time.Second // longer than a node tries a command
	redisValueBytes   = 1024             // of a reply; the workloads write far less
	redisIdleMax      = 64               // per node; further connections are closed after use
)

// redisListener is a node's Redis listener, with the idle connections to it.
type redisListener struct {
	node, addr string
	idle       chan *redisConn
	dialed     atomic.Int64 // numbers the connections
}

// redisConn is a RESP2 connection with one command in flight at most.
type redisConn struct {
	name     string // in the history; the session rules depend on which connection sent a command
	listener *redisListener
	socket   net.Conn
	replies  *bufio.Reader
}

// take returns an idle connection, or a new one.
func (l *redisListener) take() (*redisConn, error) {
	select {
	case c := <-l.idle:
		return c, nil
	default:
	}
	socket, err := net.DialTimeout("tcp", l.addr, redisDialTimeout)
	if err != nil {
		return nil, err
	}
	return &redisConn{fmt.Sprintf("%s#%d", l.node, l.dialed.Add(1)), l, socket, bufio.NewReader(socket)}, nil
}

// closeIdle closes the idle connections. No connection may be in use.
func (l *redisListener) closeIdle() {
	for len(l.idle) > 0 {
		(<-l.idle).close()
	}
}

// release makes the connection idle. It does nothing on nil.
func (c *redisConn) release() {
	if c == nil {
		return
	}
	select {
	case c.listener.idle <- c:
	default:
		c.close()
	}
}

func (c *redisConn) close() { _ = c.socket.Close() } // no reply is expected any more

// ask sends a command and classifies the reply. Unless the outcome is OK or Refused, the connection must be closed.
func (c *redisConn) ask(words ...string) history.Answer {
	a := history.Answer{Node: c.listener.node}
	reply, err := c.exchange(words)
	switch {
	case err != nil:
		a.Outcome, a.Error = history.Unknown, err.Error()
	case strings.HasPrefix(reply, "-ERR outcome unknown"):
		a.Outcome, a.Error = history.Unknown, reply[1:]
	case strings.HasPrefix(reply, "-ERR no such key"):
		a.Outcome, a.Output = history.Refused, "-ERR no such key"
	case strings.HasPrefix(reply, "-"):
		a.Outcome, a.Error = history.Failed, reply[1:]
	default:
		a.Outcome, a.Output = history.OK, reply
	}
	return a
}

// exchange sends a command and returns the reply in the notation of history.Redis.
func (c *redisConn) exchange(words []string) (string, error) {
	request := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, w := range words {
		request = fmt.Appendf(request, "$%d\r\n%s\r\n", len(w), w)
	}
	if err := c.socket.SetDeadline(time.Now().Add(redisReplyTimeout)); err != nil {
		return "", err
	}
	if _, err := c.socket.Write(request); err != nil {
		return "", err
	}
	raw, err := c.replies.ReadSlice('\n') // bounded by the buffer
	if err != nil {
		return "", err
	}
	line := strings.TrimSuffix(string(raw), "\r\n")
	sizeText, isBulk := strings.CutPrefix(line, "$")
	if !isBulk {
		return line, nil
	}
	size, err := strconv.Atoi(sizeText)
	switch {
	case err != nil || size < -1 || size > redisValueBytes:
		return "", errors.New("unexpected reply " + strconv.Quote(line))
	case size == -1:
		return "nil", nil
	}
	value := make([]byte, size+len("\r\n"))
	_, err = io.ReadFull(c.replies, value)
	return "$" + string(value[:size]), err
}
