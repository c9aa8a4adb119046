package wire

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"time"
)

// creditMax bounds the credit that a peer can pile up, so that the sum cannot overflow.
const creditMax = 1 << 40

// tcpStream is the byte stream of one lane of a tcpConn. One goroutine may read while another writes.
type tcpStream struct {
	conn     *tcpConn
	lane     int
	readable chan struct{} // capacity 1; signals that unread has grown
	writable chan struct{} // capacity 1; signals that credit has grown

	mu       sync.Mutex   // guards the fields below
	unread   bytes.Buffer // Invariant: unread.Len() + consumed <= laneWindow
	consumed int          // bytes that have been read and for which the peer has no new credit yet
	credit   int64        // bytes that may be sent
}

func newTCPStream(t *tcpConn, lane int) *tcpStream {
	return &tcpStream{conn: t, lane: lane, readable: make(chan struct{}, 1), writable: make(chan struct{}, 1), credit: laneWindow}
}

// Read waits for bytes of the lane. It fails when the connection has ended.
func (s *tcpStream) Read(b []byte) (int, error) {
	for s.conn.ctx.Err() == nil {
		if n := s.consume(b); n > 0 {
			return n, nil
		}
		s.await(s.readable)
	}
	return 0, context.Cause(s.conn.ctx)
}

func (s *tcpStream) consume(b []byte) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n, _ := s.unread.Read(b) // the error says that n is 0
	if s.unread.Len() == 0 && s.unread.Cap() > readerBatch {
		s.unread = bytes.Buffer{}
	}
	s.consumed += n
	if n > 0 && s.consumed >= creditMin {
		s.conn.wakeControl()
	}
	return n
}

// Write sends b in chunks, each when the peer has room for it. It fails when the connection has ended.
func (s *tcpStream) Write(b []byte) (written int, err error) {
	t := s.conn
	for written < len(b) {
		if t.ctx.Err() != nil {
			return written, context.Cause(t.ctx)
		}
		n := s.takeCredit(min(len(b)-written, chunkPayloadMax))
		if n == 0 {
			s.await(s.writable)
			continue
		}
		if t.write(chunk{chunkData, uint8(s.lane), b[written : written+n]}) != nil {
			<-t.ctx.Done() // the reader finds the cause, which may be a reason that the peer has sent
			continue
		}
		t.pings.sent(time.Now(), s.lane)
		written += n
	}
	return written, nil
}

func (s *tcpStream) await(event chan struct{}) {
	select {
	case <-event:
	case <-s.conn.ctx.Done():
	}
}

// takeCredit uses up to wanted bytes of credit, and returns how many.
func (s *tcpStream) takeCredit(wanted int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := min(int64(wanted), s.credit)
	s.credit -= n
	return int(n)
}

func (s *tcpStream) addCredit(bytes uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.credit = min(s.credit+int64(bytes), creditMax)
	signal(s.writable)
}

// receive keeps the payload of a data chunk for Read. The error is ErrProtocol.
func (s *tcpStream) receive(b []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unread.Len()+s.consumed+len(b) > laneWindow {
		return fmt.Errorf("%w: lane %d has exceeded its window of %d bytes", ErrProtocol, s.lane, laneWindow)
	}
	s.unread.Write(b)
	signal(s.readable)
	return nil
}

// takeConsumed returns the credit to send to the peer now, or 0.
func (s *tcpStream) takeConsumed() (bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.consumed >= creditMin {
		bytes, s.consumed = s.consumed, 0
	}
	return bytes
}
