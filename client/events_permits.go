package client

import (
	"context"
	"time"
)

// An event's lease runs from the moment a node hands it out, so a consumer asks only for as many events as it can start at once. Each permit
// stands for a free handler, and the pollers of all nodes share them.

// permits is a semaphore that serves waiters in order. It has an element for each permit in use.
type permits chan struct{}

const (
	// permitGather is how long a taker with one permit waits for more, so that requests are for batches.
	permitGather = 2 * time.Millisecond
	// permitHold is how long a request without an answer keeps its permits, and so the longest that a silent node delays the others.
	permitHold = 200 * time.Millisecond
)

// take takes up to most permits, and returns their number. That is 0 if ctx ends, or none is free within wait.
func (p permits) take(ctx context.Context, most int, wait time.Duration) (n int) {
	for n < most && p.tryTake() {
		n++
	}
	if n == most {
		return n
	}
	if n > 0 {
		wait = permitGather
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for n < most {
		select {
		case p <- struct{}{}:
			n++
			if n == 1 {
				timer.Reset(permitGather)
			}
		case <-timer.C:
			return n
		case <-ctx.Done():
			return n
		}
	}
	return n
}

func (p permits) tryTake() bool {
	select {
	case p <- struct{}{}:
		return true
	default:
		return false
	}
}

func (p permits) give(n int) {
	for range n {
		<-p
	}
}

// hold gives n permits back after permitHold, unless keep is called before. keep returns how many the caller still has.
func (p permits) hold(n int) (keep func() int) {
	timer := time.AfterFunc(permitHold, func() { p.give(n) })
	return func() int {
		if timer.Stop() {
			return n
		}
		return 0
	}
}
