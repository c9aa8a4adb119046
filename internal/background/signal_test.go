package background

import (
	"context"
	"testing"
	"testing/synctest"
)

func TestSignalsMergeUntilTheyAreReceived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		due, got := make(chan struct{}, 1), 0
		Signal(due)
		Signal(due)
		stop := Go(t.Context(), func(ctx context.Context) {
			for range Received(ctx, due) {
				got++
			}
		})
		synctest.Wait()
		Signal(due)
		synctest.Wait()
		stop()
		if want := 2; got != want {
			t.Errorf("woken %d times, want %d", got, want)
		}
	})
}
