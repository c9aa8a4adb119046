package keyspace

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"
)

// Under same-id and new-ids, a write is judged by what its connection has read.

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
	current    bool // current means that the connection has neither deleted the key since, nor found it missing.

	// Only new-ids uses the fields below, because its requests share connections.

	requests uint32 // requests counts those that have read the session and not written since.
	// lasting means that writes do not lower requests, because one request may write twice, as Passport's logout does. Only a session that
	// has neither a user nor overlapping requests is exempt, so that simple programs can reuse an id.
	lasting bool
}

// mayWrite reports whether a request that has read the session may still write it.
func (r lastRead) mayWrite() bool { return r.current || r.requests > 0 }

// precedes reports whether such a request has read an earlier session than that of a generation.
func (r lastRead) precedes(generation uint64) bool { return r.mayWrite() && r.generation < generation }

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

// last returns the last read of a key, which is zero if there is none.
func (m *connReads) last(n Name) (last lastRead) {
	m.update(n, func(r *lastRead) { last = *r })
	return last
}

// close forgets all reads. No command of the connection is in flight.
func (m *connReads) close() { m.total.Add(-int64(len(m.young) + len(m.old))) }
