package redis

import (
	"bytes"
	"context"
	"time"

	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/rules"
)

// Session libraries lock a session with a separate key, and retry SET key token NX PX ttl until it succeeds. Under a lock rule that SET
// queues while the key is taken, which saves most of the retries.

const (
	// phpLockSuffix ends the key of every session lock of phpredis, whatever its prefix.
	phpLockSuffix = "_LOCK"
	// phpHangUpDelay lets phpredis begin to read its reply. If version 5 finds the connection closed before that, it opens another, and waits
	// there for the reply until its read timeout.
	phpHangUpDelay = 50 * time.Millisecond
)

var lockCommands = []command{onOneKeyOr("set", command{run: setOrLock})}

// waitsForLock reports whether a request is a SET that may wait.
func (r *request) waitsForLock() bool {
	return r.triesLock() && r.conn.server.conf.Rules.set.Of(string(r.Args[0])).Is(rules.Lock)
}

// triesLock reports whether a request is a SET with NX and a TTL, outside any transaction.
func (r *request) triesLock() bool {
	return r.command.name == "set" && r.inside == nil && r.space == nil && datatype.TakesLock(r.Args)
}

// setOrLock is SET. Each attempt to take a lock is an ordinary SET, and the last one gives the reply.
func setOrLock(ctx context.Context, r *request) error {
	s, n, st := r.conn.server, r.name(r.Args[0]), stepOf(r)
	if !r.waitsForLock() {
		err := r.do(ctx, r.Args[0], st)
		if err == nil && r.Reply.IsNull() && r.triesLock() {
			s.advisor.NoteRefusedLock(n.Key)
		}
		return err
	}
	mayWait := func() bool { return r.conn.out.isLast(r) } // Later replies over this connection would have to wait too.
	err := s.keys.TakeLock(ctx, n, st, mayWait, r.Reply.IsError)
	if bytes.HasSuffix(r.Args[0], []byte(phpLockSuffix)) {
		r.endFutileRetries(err)
	}
	return err
}

// endFutileRetries closes the connection when two attempts in a row at a lock of phpredis have failed with an error. phpredis takes every
// reply for "the lock is held", and under lock_retries = -1 only a connection that closes without a reply makes it give up. Each request
// for a lock that is out of reach would otherwise keep a PHP worker for the whole outage. The first error is sent, so that PHP logs the
// reason. A connection with other commands in flight is not that of phpredis's session handler, and stays open.
func (r *request) endFutileRetries(err error) {
	c := r.conn
	hasFailedBefore := c.hasLockFailed.Swap(err != nil)
	if err == nil || !hasFailedBefore {
		return
	}
	time.Sleep(phpHangUpDelay)
	if c.out.isAmongFirst(r, 1) && c.out.isLast(r) {
		c.hangUp()
	}
}
