package quicsock

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"
)

// Loss describes the sends that the system has refused.
type Loss struct {
	Count uint64    // a batch of packets in one system call counts once
	Last  error     // with the destination; nil if Count is 0
	At    time.Time // At is when Last occurred.
}

// Loss returns what could not be sent since New.
func (s *Socket) Loss() Loss {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	return s.losses.all
}

// LossTo returns the error of the last send to an address that was refused at or after since, or nil.
func (s *Socket) LossTo(to net.Addr, since time.Time) error {
	s.losses.mu.Lock()
	defer s.losses.mu.Unlock()
	if last := s.losses.byAddress[to.String()]; !last.at.Before(since) {
		return last.err
	}
	return nil
}

const (
	logEvery     = time.Minute
	addressesMax = 1024 // in each map by address, which is cleared at the limit
)

type losses struct {
	mu        sync.Mutex // guards the fields below
	all       Loss
	byAddress map[string]refusal
	loggedAt  time.Time
}

type refusal struct {
	err error
	at  time.Time
}

// sent turns the outcome of a send into its result for quic-go. Every error of the system is a loss, because the lists differ between
// systems and each can pass: a firewall's rate limit, a route or address that is being replaced, a full buffer. Errors that remain are
// those of a closed socket and of an invalid address, and the one that makes quic-go turn off segmentation offload. EMSGSIZE is a loss
// too: quic-go ignores it, and here it shows an interface whose MTU is too small.
func (s *Socket) sent(b, oob []byte, to net.Addr, err error) (int, error) {
	if err == nil {
		return len(b), nil
	}
	errno, ok := systemError(err)
	if !ok || refusesOffload(errno, oob) {
		return 0, err
	}
	address := to.String()
	if isQUIC(b) {
		s.backlog.keep(address, packet{b, oob, to})
	}
	if loss, due := s.losses.add(time.Now(), address, errno); due {
		s.log.Warn("the system refuses to send packets: they count as lost", "total", loss.Count, "error", loss.Last,
			"remedy", "check this machine's firewall, routes, addresses and net.core.wmem_max")
	}
	return len(b), nil
}

func systemError(err error) (syscall.Errno, bool) { return errors.AsType[syscall.Errno](err) }

// add records a refused send and reports whether it is time to log.
func (l *losses) add(now time.Time, to string, errno syscall.Errno) (all Loss, logDue bool) {
	err := fmt.Errorf("send to %s: %w", to, errno)
	if errno == syscall.EAGAIN {
		err = fmt.Errorf("send to %s: the send buffer is full: %w", to, errno)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = Loss{Count: l.all.Count + 1, Last: err, At: now}
	if l.byAddress == nil || len(l.byAddress) == addressesMax {
		l.byAddress = map[string]refusal{}
	}
	l.byAddress[to] = refusal{err, now}
	logDue = now.Sub(l.loggedAt) >= logEvery
	if logDue {
		l.loggedAt = now
	}
	return l.all, logDue
}
