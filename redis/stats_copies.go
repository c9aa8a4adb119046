package redis

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// Some libraries send WAIT after every write, and asking all primaries each time would cost more than the write itself.

// copies has, for each number of backups, when a commit of this server was last answered with that many. Together with a recent census
// that answers WAIT without a request. Higher numbers count as the last.
type copies [8]atomic.Int64 // Each element is a Server.uptime, or 0 for never.

// commit sends a commit to the store, and notes how many backups have it.
func (s *Server) commit(ctx context.Context, c *replica.Commit) (replica.Result, error) {
	res, err := s.conf.Store.Commit(ctx, c)
	if err == nil || mayHaveTakenEffect(&res, err) {
		at, now := &s.copies[min(max(res.Copies-1, 0), len(s.copies)-1)], int64(s.uptime())+1
		for last := at.Load(); last < now && !at.CompareAndSwap(last, now); {
			last = at.Load()
		}
	}
	return res, err
}

// censusTrust is how long a census answers WAIT: about as long as a failure takes to be detected. A census visits every slot.
const censusTrust = time.Second

// recentBackups returns the fewest backups that an application's last census found, or that a commit has had since it began. ok is false
// if that was censusTrust ago or more.
func (s *Server) recentBackups(app string) (backups int, ok bool) {
	at, backups := s.censuses.lastBackups(app)
	if time.Since(at) >= censusTrust {
		return 0, false
	}
	for fewer := range min(backups, len(s.copies)) {
		if s.copies[fewer].Load() > int64(at.Sub(s.started)) {
			return fewer, true
		}
	}
	return backups, true
}
