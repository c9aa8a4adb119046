package wire

import (
	"context"
	"time"
)

// attemptDelay is the head start of one attempt to connect over the next (RFC 8305, section 5).
const attemptDelay = 250 * time.Millisecond

// race makes attempts in order until one succeeds. The next begins when one has failed or after a delay, while the others go on.
type race[T any] struct {
	delay   time.Duration    // zero: one attempt at a time
	final   func(error) bool // reports whether a failure ends the race; may be nil
	discard func(T)          // releases a success that came too late
}

// run returns the first success and nil, or the errors by attempt; those of attempts that were not made are nil. All attempts have
// returned by then. count is at least 1.
func (r race[T]) run(ctx context.Context, count int, attempt func(ctx context.Context, i int) (T, error)) (winner T, errs []error) {
	type result struct {
		i     int
		value T
		err   error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result, count)
	errs = make([]error, count)
	var next <-chan time.Time
	for begun, running := 0, 0; ; {
		if begun == 0 || begun < count && ctx.Err() == nil {
			go func(i int) { // joined through results
				value, err := attempt(ctx, i)
				results <- result{i, value, err}
			}(begun)
			begun, running = begun+1, running+1
			if r.delay > 0 {
				next = time.After(r.delay)
			}
		}
		if running == 0 {
			return winner, errs
		}
		select {
		case <-next:
		case res := <-results:
			running--
			switch {
			case errs == nil && res.err == nil:
				r.discard(res.value)
			case res.err == nil:
				winner, errs = res.value, nil
				cancel()
			case errs != nil:
				errs[res.i] = res.err
				if r.final != nil && r.final(res.err) {
					cancel()
				}
			}
		}
	}
}
