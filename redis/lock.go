package redis

import (
	"context"
	"time"

	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/rules"
)

// Session libraries lock a session with a separate key, and retry SET key token NX PX ttl until it succeeds. Under a lock rule that SET
// queues while the key is taken, which saves most of the retries.

var lockCommands = []command{onOneKeyOr("set", command{run: setOrLock})}

const (
	// lockWaitMax is how long a SET waits for a lock. After that the library retries.
	lockWaitMax = 200 * time.Millisecond
	// lockPollInterval is how often a waiter checks for a lock that has expired, or was released through another node.
	lockPollInterval = 10 * time.Millisecond
)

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
			s.advisor.NoteRefusedLock(n.key)
		}
		return err
	}
	woken := s.locks.enter(n)
	defer s.locks.leave(n, woken)
	giveUpAt := time.Now().Add(lockWaitMax)
	tick := time.NewTicker(lockPollInterval)
	defer tick.Stop()
	for {
		last := !time.Now().Before(giveUpAt) || !r.conn.out.isLast(r) // later replies over this connection would have to wait too
		if last || s.locks.isFirst(n, woken) {
			held := false // by another client, as a lock is
			err := s.do(ctx, n, &step{by: r, access: datatype.Writes, apply: func(v *datatype.Value) {
				held = v.Kind == datatype.String && v.Deadline != 0
				st.apply(v)
			}})
			if err != nil || last || !held || r.Reply.IsError() {
				return err
			}
		}
		select {
		case <-woken:
		case <-tick.C:
		}
	}
}
