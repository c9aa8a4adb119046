package background

import (
	"context"
	"iter"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestWorkRepeatsUntilItIsStopped(t *testing.T) {
	for name, tt := range map[string]struct {
		ticks func(context.Context, time.Duration) iter.Seq[time.Time]
		want  []float64
	}{"Every": {Every, []float64{2, 4}}, "NowAndEvery": {NowAndEvery, []float64{0, 2, 4}}} {
		synctest.Test(t, func(t *testing.T) {
			var got []float64
			began := time.Now()
			stop := Go(t.Context(), func(ctx context.Context) {
				for now := range tt.ticks(ctx, 2*time.Second) {
					time.Sleep(1500 * time.Millisecond) // The last round is still running when stop is called.
					got = append(got, now.Sub(began).Seconds())
				}
			})
			time.Sleep(5 * time.Second)
			stop()
			stop()
			if !slices.Equal(got, tt.want) {
				t.Errorf("%s: the work began after %v s, want %v", name, got, tt.want)
			}
		})
	}
}
