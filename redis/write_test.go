package redis

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/replica"
)

// doubtfulStore applies a commit with a condition, and then says that one node has refused it and another may have applied it.
type doubtfulStore struct {
	*clienttest.Store
	left int // how often
}

func (s *doubtfulStore) Commit(ctx context.Context, c *replica.Commit) (replica.Result, error) {
	res, err := s.Store.Commit(ctx, c)
	if c.If.IsZero() || s.left == 0 || err != nil {
		return res, err
	}
	s.left--
	return replica.Result{Status: replica.StatusChanged}, fmt.Errorf("%w; %w", replica.ErrOutcomeUnknown, &replica.OneSidedError{Refusal: replica.ErrChanged})
}

func TestIncrementInDoubtCountsOnce(t *testing.T) {
	c := dial(t, serveTest(t, Config{Store: &doubtfulStore{clienttest.NewStore(), 2}}))
	c.transcript(`
HSET s n 5 → 1
HINCRBY s n 1 → 6
HGET s n → 6
HINCRBY s n 1 → 7
`)
}

// distantStore takes a millisecond for everything.
type distantStore struct{ *clienttest.Store }

func (s distantStore) Load(ctx context.Context, l *replica.Load) (replica.Result, error) {
	time.Sleep(time.Millisecond)
	return s.Store.Load(ctx, l)
}

func (s distantStore) Commit(ctx context.Context, c *replica.Commit) (replica.Result, error) {
	time.Sleep(time.Millisecond)
	return s.Store.Commit(ctx, c)
}

// However many count at the same time, nobody is refused.
func TestManyCountAtOnce(t *testing.T) {
	const clients = 400
	synctest.Test(t, func(t *testing.T) {
		door := newPipes()
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- New(Config{Store: distantStore{clienttest.NewStore()}}).Serve(ctx, door) }()
		var all sync.WaitGroup
		for range clients {
			c := door.dial(t)
			all.Go(func() {
				if got, err := strconv.Atoi(c.do("INCR", "n")); err != nil {
					t.Errorf("INCR gives %d, %v", got, err)
				}
			})
		}
		all.Wait()
		door.dial(t).transcript(fmt.Sprintf("GET n → %d", clients))
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
