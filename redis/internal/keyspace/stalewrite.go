package keyspace

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/rules"
	"github.com/sessnode/sessnode/replica"
)

// A request that was in flight during a logout saves the session that it has read. That write is stale, and must not restore the session.
// The key's rule says how to tell it from a new login under the same key; see package rules.

const (
	// requestTimeMax is the longest that a web request is assumed to take. A read is remembered at least this long.
	requestTimeMax = 5 * time.Minute
	// When a server remembers readsMax reads, connections that have readsOwnMax forget their older ones sooner.
	readsMax    = 1 << 19
	readsOwnMax = 16
)

// lastRead is what a connection knows of a session that it has read.
type lastRead struct {
	generation uint64
	current    bool   // current means that the connection has neither deleted the key since, nor found it missing.
	requests   uint32 // requests counts those that have read the session and not written since. Under rules.NewIDs several share a connection.
	// lasting means that writes do not lower requests, because one request may write twice, as Passport's logout does. Only a session that
	// has neither a user nor overlapping requests is exempt, so that simple programs can reuse an id.
	lasting bool
}

// mayWrite reports whether a request that has read the session may still write it.
func (r *lastRead) mayWrite() bool { return r.current || r.requests > 0 }

// connReads has the reads of one connection, by the hash of the key's name. They age by moving from young to old.
type connReads struct {
	total *atomic.Int64 // total points to Space.reads.

	mu         sync.Mutex // mu guards the fields below.
	young, old map[uint64]lastRead
	agedAt     time.Time
	peak       int // peak is the most reads that there have been since the maps were last rebuilt.
}

// update calls change with the last read of a key, which is zero if there is none. It forgets a read that no write can follow.
func (m *connReads) update(n Name, change func(r *lastRead)) {
	key, now := n.hash(), time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	before := len(m.young) + len(m.old)
	if now.Sub(m.agedAt) >= requestTimeMax || len(m.young) >= readsOwnMax && m.total.Load() >= readsMax {
		m.young, m.old, m.agedAt = nil, m.young, now
	}
	r, ok := m.young[key]
	if !ok {
		r = m.old[key]
		delete(m.old, key)
	}
	change(&r)
	if !r.mayWrite() {
		delete(m.young, key)
	} else if m.young == nil {
		m.young = map[uint64]lastRead{key: r}
	} else {
		m.young[key] = r
	}
	count := len(m.young) + len(m.old)
	m.total.Add(int64(count - before))
	m.peak = max(m.peak, count)
	if m.peak > 2*(count+readsOwnMax) { // A map keeps the memory of its deleted entries.
		m.young, m.old, m.peak = maps.Collect(maps.All(m.young)), maps.Collect(maps.All(m.old)), count
	}
}

// close forgets all reads. No command of the connection is in flight.
func (m *connReads) close() { m.total.Add(-int64(len(m.young) + len(m.old))) }

// noteRead records what a step has told its client about a key.
func (s *Space) noteRead(ctx context.Context, rule *rules.Rule, st *Step, f *Found, v *datatype.Value) error {
	exists := v.Existed
	s.noteLookup(st, exists)
	s.countUser(ctx, st, f.Name, v)
	if rule.Is(rules.Final) { // No read lets a client use the key again.
		return nil
	}
	if f.isRevoked() && st.Access&datatype.Looks != 0 {
		return s.noteRevokedRead(ctx, rule, st.By, f)
	}
	if !rule.Protects() || st.Access&datatype.Looks == 0 || exists && st.Access&datatype.ReadsContent == 0 {
		return nil
	}
	if rule.TracksConnections() {
		st.By.Client.reads.update(f.Name, func(r *lastRead) {
			if exists && r.generation != f.Generation {
				*r = lastRead{generation: f.Generation}
			}
			r.current = exists
			if exists && rule.Kind == rules.NewIDs {
				r.requests++
				r.lasting = r.lasting || r.requests > 1 || f.Session != nil && len(model.Principal(f.Session)) > 0
			}
		})
	}
	if rule.Kind == rules.SameID || !f.isLoggedOut() {
		return nil
	}
	return s.allowReuse(ctx, f)
}

// allowReuse records that a read has reported a logged-out key missing.
func (s *Space) allowReuse(ctx context.Context, f *Found) error {
	// The next login may come through another node. A conflict means that another read was faster, and a full node accepts no login anyway.
	if err := s.point(ctx, f, 0); !IsConflict(err) && !errors.Is(err, replica.ErrOverCapacity) {
		return err
	}
	return nil
}

// isStaleWrite reports whether changing f into v is a stale write. Deleting a key or changing its TTL never is.
func (s *Space) isStaleWrite(by *Caller, rule *rules.Rule, f *Found, v *datatype.Value) (stale bool) {
	switch {
	case rule.Is(rules.Final): // Only a logout ends a generation. A read under an earlier rule may have begun the next, which does not count.
		return f.Session == nil && f.Generation > 0 && v.Exists()
	case f.isRevoked() && v.Exists():
		return s.undoesRevocation(by, rule, f, v)
	case !rule.Protects() || !v.Written || !v.Exists() || rule.Kind == rules.SameID && v.Removed:
		return false
	case rule.Kind != rules.SameID && f.isLoggedOut():
		return true
	}
	by.Client.reads.update(f.Name, func(last *lastRead) { stale = last.mayWrite() && last.generation < f.Generation })
	return stale
}

// noteWrite records that a request has written or deleted a key, or has tried to. Deleting a revoked key tells the request nothing.
func (by *Caller) noteWrite(rule *rules.Rule, f *Found, v *datatype.Value) {
	if !rule.Protects() || rule.Is(rules.Final) || f.isRevoked() || !v.Written && !v.Removed {
		return
	}
	by.Client.reads.update(f.Name, func(last *lastRead) {
		if last.requests > 0 && !last.lasting && v.IsChanged() {
			last.requests--
		}
		if v.Removed && (!v.Exists() || rule.Kind == rules.SameID) {
			last.current = false
		}
	})
}

// droppedLogPeriod is the minimum interval between log lines about one rule.
const droppedLogPeriod = 10 * time.Second

// droppedLog counts the stale writes under one rule that have not been logged yet.
type droppedLog struct {
	count    uint64
	loggedAt time.Time
}

// dropped counts a stale write, and logs it at a limited rate. The key is a credential, and is not logged.
func (s *Space) dropped(f *Found, by *Caller) {
	rule := s.rules.GuardOf(f.Name.Key)
	if rule.Is(rules.NewIDs) && !f.isLoggedOut() && !f.isRevoked() {
		var last lastRead
		by.Client.reads.update(f.Name, func(r *lastRead) { last = *r })
		if last.lasting && !last.current {
			s.advisor.NoteDroppedReuse(rule, f.Name.Key)
		}
	}
	s.staleWrites.Add(1)
	s.mu.Lock()
	l := s.droppedLogs[rule]
	l.count++
	count, due := l.count, time.Since(l.loggedAt) >= droppedLogPeriod
	if due {
		l = droppedLog{loggedAt: time.Now()}
	}
	s.droppedLogs[rule] = l
	s.mu.Unlock()
	if due {
		remedy := "none if these keys are sessions; otherwise -redis-rules 'off=" + rule.Pattern + "'"
		if !rule.Protects() {
			remedy = "none if these keys are sessions; otherwise remove the rule"
		}
		if rule.Is(rules.NewIDs) {
			remedy += "; if your code reuses session ids, -redis-rules '" + rules.Pooled + "=" + rule.Pattern + "'"
		}
		s.log.Warn("redis: dropped a write to a logged-out session", "rule", rule.String(), "command", by.Command,
			"client", by.Client.Host, "writes", count, "remedy", remedy)
	}
}
