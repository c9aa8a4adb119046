package loadgen

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestRequestsAreDueAtAFixedRate(t *testing.T) {
	began := time.Unix(1000, 0)
	for i, want := range map[int]time.Duration{0: 0, 1: time.Second / 3, 3: time.Second, 3 * 86400: 24 * time.Hour} {
		if got := DueAt(began, i, 3).Sub(began); got != want {
			t.Errorf("request %d of 3 per second is due after %v, want %v", i, got, want)
		}
	}
}

func TestSlowAnswersDelayOnlyAClosedLoop(t *testing.T) {
	for name, tt := range map[string]struct {
		run  func(ctx context.Context, request func(int))
		want int64
	}{
		"closed":  {func(ctx context.Context, r func(int)) { Closed(ctx, 3, func(int) func(int) { return r }) }, 6},
		"open":    {func(ctx context.Context, r func(int)) { Open(ctx, Endless, 10, func(i int, _ time.Time) { r(i) }) }, 20},
		"counted": {func(ctx context.Context, r func(int)) { Open(ctx, 7, 10, func(i int, _ time.Time) { r(i) }) }, 7},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 1950*time.Millisecond)
			defer cancel()
			var answered atomic.Int64
			tt.run(ctx, func(int) {
				time.Sleep(time.Second)
				answered.Add(1)
			})
			if got := answered.Load(); got != tt.want {
				t.Errorf("%s: %d requests were answered, want %d", name, got, tt.want)
			}
		})
	}
}

func TestEachStopsAtTheFirstError(t *testing.T) {
	calls := 0
	err := Each(t.Context(), 10, 1, func(_ context.Context, i int) error {
		calls++
		if i == 3 {
			return ErrWrong
		}
		return nil
	})
	if calls != 4 || !errors.Is(err, ErrWrong) {
		t.Errorf("got %d calls and %v, want 4 and %v", calls, err, ErrWrong)
	}
}

func TestErrorsAreCountedByKind(t *testing.T) {
	var all Errors
	for kind, count := range map[error]int{ErrWrong: 3, ErrShort: 5, context.Canceled: 7} {
		for range count {
			all.Add(fmt.Errorf("session 1: %w", kind))
		}
	}
	if got := all.Counts(); got.Wrong != 3 || got.Short != 5 || got.Failed != 7 || len(got.Faults) != FaultsMax {
		t.Errorf("got %+v", got)
	}
}
