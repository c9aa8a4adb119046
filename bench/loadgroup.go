package bench

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
	"github.com/sessnode/sessnode/client"
)

// loadGroup holds the loads of several clients, each with its own sessions.
type loadGroup []*load

// splitLoad divides the sessions among several clients.
func (s *stage) splitLoad(ctx context.Context) (c loadGroup, err error) {
	for share := range slices.Chunk(s.load.sessions, len(s.load.sessions)/overloadClients) {
		store, err := s.Dial(ctx, client.Config{App: app, Timeout: callerTimeout})
		if err != nil {
			c.close()
			return nil, err
		}
		c = append(c, &load{store: store, sessions: share})
	}
	return c, nil
}

func (c loadGroup) close() {
	for _, l := range c {
		_ = l.store.(*client.Client).Close() // no request is pending
	}
}

// peak measures the throughput of a closed loop: each caller sends its next request when the last one is answered.
func (c loadGroup) peak(ctx context.Context, callersEach int) (float64, error) {
	calling, stop := context.WithTimeout(ctx, peakWarmUp+peakWindow)
	defer stop()
	began := time.Now()
	loadgen.Closed(calling, len(c)*callersEach, func(caller int) func(int) {
		l, first := c[caller/callersEach], caller%callersEach
		return func(i int) { l.request(time.Now(), l.sessions[(first+i*callersEach)%len(l.sessions)]) }
	})
	from := began.Add(peakWarmUp)
	return c.goodput(from, from.Add(peakWindow)), ctx.Err()
}

// failed returns how many requests were refused or timed out.
func (c loadGroup) failed() (count int) {
	for _, l := range c {
		count += l.errors.Counts().Failed
	}
	return count
}

// goodput returns how many of the requests due in [from, to) were answered within callerTimeout, per second.
func (c loadGroup) goodput(from, to time.Time) float64 {
	good := 0
	for _, l := range c {
		for _, took := range latenciesBetween(l.answered(), from, to, anySlot) {
			if took <= callerTimeout {
				good++
			}
		}
	}
	return float64(good) / to.Sub(from).Seconds()
}

// openLoop sends requests at a rate for overloadWindow. It returns the goodput, the requests sent per second, and the
// latencies of the answered ones, ascending.
func (c loadGroup) openLoop(ctx context.Context, rate int) (good, made float64, took []time.Duration, err error) {
	began := time.Now()
	var loads, under sync.WaitGroup
	counts := make([]int, len(c))
	for i, l := range c {
		loads.Go(func() { counts[i] = l.openLoop(ctx, began, rate/len(c), i*7, &under) })
	}
	loads.Wait()
	under.Wait()
	to := began.Add(overloadWindow)
	for _, l := range c {
		took = append(took, latenciesBetween(l.answered(), began, to, anySlot)...)
	}
	slices.Sort(took)
	for _, n := range counts {
		made += float64(n) / overloadWindow.Seconds()
	}
	return c.goodput(began, to), made, took, ctx.Err()
}

// openLoop sends requests at a rate for overloadWindow, each to a session without a pending one, and returns how
// many. The latency of a request that is sent late counts from the sending; those still due at the end are dropped.
func (l *load) openLoop(ctx context.Context, began time.Time, rate, first int, under *sync.WaitGroup) (made int) {
	at := first
	for i := 0; ctx.Err() == nil; i++ {
		due := loadgen.DueAt(began, i, rate)
		if wait := time.Until(due); wait > time.Millisecond {
			time.Sleep(wait)
		} else if i%64 == 0 {
			runtime.Gosched()
		}
		now := time.Now()
		if due.Sub(began) >= overloadWindow || now.Sub(began) >= overloadWindow {
			break
		}
		made++
		s := l.lockIdle(&at)
		if s == nil {
			continue // counts as sent and not answered
		}
		under.Go(func() {
			defer s.turn.Unlock()
			l.record(now, s, l.readAndCommit(s))
		})
	}
	return made
}

// idleTries is how many sessions are tried to find one without a pending request.
const idleTries = 64

// lockIdle locks the next session without a pending request; nil if idleTries sessions have one.
func (l *load) lockIdle(at *int) *session {
	for range idleTries {
		*at++
		if s := l.sessions[*at%len(l.sessions)]; s.turn.TryLock() {
			return s
		}
	}
	return nil
}
