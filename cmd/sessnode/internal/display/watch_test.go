package display

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Off a terminal a block is printed each second. A later error is printed and retried.
func TestWatchPrintsBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		std := &Streams{Out: &out}
		ctx, stop := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer stop()
		asked := 0
		err := std.Watch(ctx, func(_ context.Context, w io.Writer) error {
			asked++
			if asked == 2 {
				return errors.New("unreachable")
			}
			fmt.Fprintf(w, "answer %d\n", asked)
			return nil
		})
		want := "== 2000-01-01 00:00:00\nanswer 1\n\n== 2000-01-01 00:00:01\nno answer: unreachable; retrying\n\n== 2000-01-01 00:00:02\nanswer 3\n\n"
		got := out.String()
		if local := time.Now().Format("15"); local != "00" { // the synctest clock is in UTC, the output in local time
			want = strings.ReplaceAll(want, " 00:", " "+local+":")
		}
		if got != want || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v after:\n%s\nwant:\n%s", err, got, want)
		}
	})
}

// An error at the first call is returned: waiting is unlikely to fix it.
func TestWatchEndsIfFirstCallFails(t *testing.T) {
	broken := errors.New("broken")
	ctx, stop := context.WithTimeout(t.Context(), time.Second)
	defer stop()
	err := (&Streams{Out: io.Discard}).Watch(ctx, func(context.Context, io.Writer) error { return broken })
	if !errors.Is(err, broken) {
		t.Errorf("%v", err)
	}
}
