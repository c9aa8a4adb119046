package redis

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/replica"
)

// burstStore counts the commits to keys that contain "burst".
type burstStore struct {
	Store
	commits atomic.Int64
}

func (s *burstStore) Commit(ctx context.Context, c *replica.Commit) (replica.Result, error) {
	if strings.Contains(c.Key.ID, "burst") {
		s.commits.Add(1)
	}
	return s.Store.Commit(ctx, c)
}

// burstBehindHeldKey sends commands after a read that does not finish, on a connection that may run hundreds of commands. It returns
// how many commits they make meanwhile, and their replies.
func burstBehindHeldKey(t *testing.T, serve func(Config) *pipes, store Store, before, burst string) (commits int, replies []string) {
	counting := &burstStore{Store: store}
	held := &heldStore{Store: counting, released: make(chan struct{})}
	c := serve(Config{Store: held}).dial(t)
	c.pipeline(before)
	c.pipeline(numbered("GET small#", ";", 0, smallUnfinishedMax))
	counting.commits.Store(0)
	go func() {
		synctest.Wait()
		commits = int(counting.commits.Load())
		close(held.released)
	}()
	replies = c.pipeline("GET held;" + burst)[1:]
	return commits, replies
}

func TestCostlyScriptsOfAPipelineDoNotRunTogether(t *testing.T) {
	const scripts = 50
	const loop, allocate, count = "for i = 1, 20000 do end ", "string.rep('x', 700000) ", "return redis.call('incr', KEYS[1])"
	for name, test := range map[string]struct {
		request            string
		aheadMin, aheadMax int
	}{
		"cheap":         {`EVAL "` + count + `" 2 burst# b#`, scripts, scripts * 2},
		"cheap, 1 key":  {`EVAL "` + count + `" 1 burst#`, scripts, scripts},
		"time":          {`EVAL "` + loop + count + `" 2 burst# b#`, 0, 0},
		"memory":        {`EVAL "` + allocate + count + `" 2 burst# b#`, 0, 0},
		"memory, 1 key": {`EVAL "` + allocate + count + `" 1 burst#`, unfinishedMax - 1, unfinishedMax - 1},
		"transaction":   {`MULTI;EVAL "` + allocate + count + `" 1 burst#;INCR b#;EXEC`, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, serve func(Config) *pipes) {
				first, burst := numbered(test.request, ";", scripts, 1), numbered(test.request, ";", 0, scripts)
				ahead, replies := burstBehindHeldKey(t, serve, clienttest.NewStore(), first, burst)
				if ahead < test.aheadMin || ahead > test.aheadMax {
					t.Errorf("the scripts made %d commits ahead of an earlier command, want %d to %d", ahead, test.aheadMin, test.aheadMax)
				}
				for _, got := range replies {
					if got != "1" && got != "OK" && got != "QUEUED" && got != "[1 1]" {
						t.Fatalf("got %q", got)
					}
				}
			})
		})
	}
}
