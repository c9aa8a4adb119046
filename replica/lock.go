package replica

import (
	"fmt"
	"slices"
	"time"
)

// Lock requests, renews or releases the lock of a session. One request holds the lock, and the others wait in order of
// arrival. The lock is advisory: commits that do not name it are not blocked. It ends with its release, its lease, its
// session, or the connection over which it was requested or last renewed. It does not survive a failover, but a hand-off
// passes it on.
//
// The grant is a commit that changes nothing, and is on every backup before it is answered. Its timestamp is the fencing
// token, which is later than those of all earlier holders.
type Lock struct {
	Key Key
	// Held is the fencing token of the lock to renew or to release; zero asks for the lock.
	Held Stamp
	// Release ends the lock Held or, if Held is zero, the place of Request in the queue.
	Release bool

	// Wait is how long the answer may wait for the lock, at most LockWaitMax. Zero returns ErrLocked at once. A request that is repeated
	// within two seconds of ErrLocked keeps its place in the queue.
	Wait   time.Duration
	Lease  time.Duration // Lease is how long the lock holds without being renewed, from LockLeaseMin to LockLeaseMax.
	Holder string        // Holder is shown to requests that do not get the lock. It has at most HolderLenMax bytes.

	Request  RequestID // Request identifies the request over all its retries. It is required to ask for the lock.
	NotAfter int64     // NotAfter is like Commit.NotAfter. It is required to ask for the lock.

	// Owner is the connection that the lock ends with. The node that takes the request sets it; it is not sent to other
	// nodes.
	Owner uint64
}

// Bounds on a lock.
const (
	LockWaitMax  = 200 * time.Millisecond
	LockLeaseMin = 100 * time.Millisecond
	LockLeaseMax = time.Minute
	HolderLenMax = 256
)

// queueKeptFor is how long a request keeps its place in the queue between two attempts.
const queueKeptFor = 2 * time.Second

// lock is the lock of one session, and its queue.
type lock struct {
	contender               // contender is the holder.
	token     Stamp         // token is zero while the lock is free.
	leaseEnd  time.Duration // leaseEnd is the Instant.Mono at which the lease runs out.
	queue     []contender   // queue holds at most Limits.LockWaitersMax requests.
}

// contender is a request for a lock.
type contender struct {
	request  RequestID
	notAfter int64
	lease    time.Duration
	holder   string
	owner    uint64

	// These fields are used only in the queue.
	replyTo Token
	waits   bool          // waits means that replyTo is waiting for the answer.
	waitEnd time.Duration // waitEnd is the Instant.Mono by which replyTo is answered or, if it is not waiting, the place is lost.
}

func (m *Lock) validate() error {
	switch {
	case len(m.Holder) > HolderLenMax:
		return fmt.Errorf("%w: holder of %d bytes, limit %d", ErrTooLarge, len(m.Holder), HolderLenMax)
	case m.Release:
		return nil
	case m.Lease < LockLeaseMin || m.Lease > LockLeaseMax:
		return fmt.Errorf("%w: lease of %v; choose %v to %v", ErrBadRequest, m.Lease, LockLeaseMin, LockLeaseMax)
	case m.Wait < 0:
		return fmt.Errorf("%w: negative wait", ErrBadRequest)
	case m.Held.IsZero() && m.Request.IsZero():
		return fmt.Errorf("%w: asking for a lock needs a request id", ErrBadRequest)
	}
	return nil
}

// Lock answers t when the lock is granted, renewed, released or refused. The answer to a grant has the fencing token as its
// timestamp, and the session. The caller has made sure that the slot is Serving and that its lease holds.
func (s *Slot) Lock(now Instant, t Token, m *Lock, fx *Effects) {
	err := m.Key.Validate()
	if err == nil {
		err = m.validate()
	}
	switch {
	case err != nil:
		fx.fail(t, err)
	case !m.Held.IsZero():
		s.renewOrRelease(now, t, m, fx)
	case m.Release:
		s.leaveQueue(now, t, m, fx)
	default:
		s.acquireLock(now, t, m, fx)
	}
}

// holdsLock reports whether the lock of a session is held under a token.
func (s *Slot) holdsLock(now Instant, key Key, token Stamp) bool {
	l := s.primary.locks[key]
	return l != nil && l.token == token && !token.IsZero() && now.Mono < l.leaseEnd
}

// renewOrRelease renews or releases a lock.
func (s *Slot) renewOrRelease(now Instant, t Token, m *Lock, fx *Effects) {
	if !s.holdsLock(now, m.Key, m.Held) {
		fx.refuse(t, StatusLockLost, "")
		return
	}
	fx.done(t, Result{Stamp: m.Held})
	l := s.primary.locks[m.Key]
	if !m.Release {
		l.leaseEnd, l.owner = now.Mono+m.Lease, m.Owner
		s.primary.locksDueAt = min(s.primary.locksDueAt, l.leaseEnd)
		return
	}
	l.free()
	s.updateLock(now, m.Key, l, fx)
}

// leaveQueue removes a request from the queue.
func (s *Slot) leaveQueue(now Instant, t Token, m *Lock, fx *Effects) {
	fx.done(t, Result{})
	l := s.primary.locks[m.Key]
	if l == nil {
		return
	}
	if i := l.position(m.Request); i >= 0 {
		l.answer(i, l.refusal(), fx)
		l.queue = slices.Delete(l.queue, i, i+1)
	}
	if l.request == m.Request && !l.token.IsZero() {
		l.free() // it was granted before the request to leave arrived
	}
	s.updateLock(now, m.Key, l, fx)
}

// acquireLock grants the lock or queues the request.
func (s *Slot) acquireLock(now Instant, t Token, m *Lock, fx *Effects) {
	r, l := s.table.Edit(m.Key), s.primary.locks[m.Key]
	if l != nil && l.request == m.Request && s.holdsLock(now, m.Key, l.token) {
		l.owner = m.Owner
		s.answerWhenDurable(t, r, s.granted(r, l.token), fx)
		return
	}
	if _, known := s.requests.find(m.Request); known {
		fx.refuse(t, StatusLockLost, "it was granted before")
		return
	}
	if err := s.admit(now, &Commit{Key: m.Key, NotAfter: m.NotAfter}); err != nil {
		fx.fail(t, err)
		return
	}
	if r != nil && s.isExpired(now, r) {
		s.expire(now, r, fx)
	}
	if err := s.checkConditions(now, r, &Commit{Key: m.Key}); err != nil {
		s.answerWhenDurable(t, r, ResultOf(err), fx)
		return
	}
	if l == nil {
		l = &lock{}
		s.primary.locks[m.Key] = l
	}
	s.enqueue(now, t, m, l, fx)
	s.updateLock(now, m.Key, l, fx)
	if i := l.position(m.Request); i >= 0 && m.Wait == 0 {
		l.answer(i, l.refusal(), fx)
		l.queue = slices.Delete(l.queue, i, i+1)
	}
}

// enqueue adds a request to the end of the queue, or puts it back into the place that it has.
func (s *Slot) enqueue(now Instant, t Token, m *Lock, l *lock, fx *Effects) {
	c := contender{
		request: m.Request, notAfter: m.NotAfter, lease: m.Lease, holder: m.Holder, owner: m.Owner,
		replyTo: t, waits: true, waitEnd: now.Mono + min(m.Wait, LockWaitMax),
	}
	switch i := l.position(m.Request); {
	case i >= 0:
		l.answer(i, l.refusal(), fx) // the same request, sent twice
		l.queue[i] = c
	case len(l.queue) >= s.cfg.Limits.LockWaitersMax:
		fx.refuse(t, StatusOverloaded, "too many requests wait for the session's lock")
	default:
		l.queue = append(l.queue, c)
	}
}

// position returns the position of a request in the queue, or -1.
func (l *lock) position(request RequestID) int {
	return slices.IndexFunc(l.queue, func(c contender) bool { return c.request == request })
}

// refusal returns the answer to a request that does not get the lock. It names the holder.
func (l *lock) refusal() Result { return Result{Status: StatusLocked, Detail: l.holder} }

// free takes the lock from its holder.
func (l *lock) free() { l.token, l.holder = Stamp{}, "" }

// answer gives a result to a request in the queue, if that waits for one.
func (l *lock) answer(i int, res Result, fx *Effects) {
	if l.queue[i].waits {
		l.queue[i].waits = false
		fx.done(l.queue[i].replyTo, res)
	}
}
