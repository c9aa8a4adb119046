package redis

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// traffic has the counters of INFO.
type traffic struct {
	inputBytes, outputBytes atomic.Uint64
	slowSubscribers         atomic.Uint64 // slowSubscribers counts the clients that were disconnected at subscription.InboxBytesMax.
	rejectedConns           atomic.Uint64
	blocked                 atomic.Int64  // blocked is the number of clients in WAIT.
	perSecond               atomic.Uint64 // perSecond is the rate of commands between the last two samples.

	mu        sync.Mutex // mu guards the last sample.
	sampled   uint64
	sampledAt time.Time
}

// sampleRate updates the commands per second. Each listener calls it every watchInterval.
func (s *Server) sampleRate(now time.Time) {
	t := &s.traffic
	t.mu.Lock()
	defer t.mu.Unlock()
	if elapsed := now.Sub(t.sampledAt); elapsed >= watchInterval/2 {
		processed := s.processed()
		t.perSecond.Store(uint64(float64(processed-t.sampled) / elapsed.Seconds()))
		t.sampled, t.sampledAt = processed, now
	}
}

// processed returns the number of commands that have run.
func (s *Server) processed() (calls uint64) {
	for i := range s.tallies {
		calls += s.tallies[i].calls.Load()
	}
	return calls
}

// errorPrefixesMax bounds the error codes that are counted separately, because scripts can invent any.
const errorPrefixesMax = 128

// errorReplies counts error replies by their first word.
type errorReplies struct {
	mu     sync.Mutex // mu guards counts.
	counts map[string]uint64
}

func (e *errorReplies) add(text string) {
	prefix, _, _ := strings.Cut(text, " ")
	e.mu.Lock()
	defer e.mu.Unlock()
	if !plainName.MatchString(prefix) || e.counts[prefix] == 0 && len(e.counts) >= errorPrefixesMax {
		prefix = "ERR"
	}
	e.counts[strings.Clone(prefix)]++
}

func (e *errorReplies) byPrefix() map[string]uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.counts)
}
