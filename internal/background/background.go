package background

import (
	"context"
	"iter"
	"time"
)

// Go runs a function in a goroutine. stop cancels its context and waits for it to return; it may be called more than once.
func Go(ctx context.Context, run func(ctx context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		run(ctx)
	}()
	return func() {
		cancel()
		<-done
	}
}

// Every yields the ticks of a [time.Ticker] until ctx is done.
func Every(ctx context.Context, interval time.Duration) iter.Seq[time.Time] {
	return ticks(ctx, interval, false)
}

// NowAndEvery is like [Every], but yields once at the start, even if ctx is done already.
func NowAndEvery(ctx context.Context, interval time.Duration) iter.Seq[time.Time] {
	return ticks(ctx, interval, true)
}

func ticks(ctx context.Context, interval time.Duration, atStart bool) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for more := !atStart || yield(time.Now()); more; {
			select {
			case now := <-ticker.C:
				more = yield(now)
			case <-ctx.Done():
				return
			}
		}
	}
}
