package keyspace

import (
	"context"
	"time"

	"github.com/sessnode/sessnode/redis/internal/datatype"
)

const (
	// LockWaitMax is how long a SET waits for a lock. After that the library retries.
	LockWaitMax = 200 * time.Millisecond
	// lockPollInterval is how often a waiter checks for a lock that has expired, or was released through another node.
	lockPollInterval = 10 * time.Millisecond
)

// TakeLock runs a step that sets a lock unless it is held. It repeats the step while another client holds the lock and mayWait returns true,
// for up to LockWaitMax. hasFailed reports whether the step has refused its arguments.
func (s *Space) TakeLock(ctx context.Context, n Name, st *Step, mayWait, hasFailed func() bool) error {
	place := s.locks.Enter(n)
	defer place.Leave()
	giveUpAt := time.Now().Add(LockWaitMax)
	tick := time.NewTicker(lockPollInterval)
	defer tick.Stop()
	for {
		last := !time.Now().Before(giveUpAt) || !mayWait()
		if last || place.IsFirst() {
			held := false // by another client, as a lock is
			err := s.Do(ctx, n, &Step{By: st.By, Access: datatype.Writes, Apply: func(v *datatype.Value) {
				held = v.Kind == datatype.String && v.Deadline != 0
				st.Apply(v)
			}})
			if err != nil || last || !held || hasFailed() {
				return err
			}
		}
		select {
		case <-place.Woken():
		case <-tick.C:
		}
	}
}
