package display

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitingSaysWhatForWithinTwoSeconds(t *testing.T) {
	const line = "still asking one\n"
	for wait, want := range map[time.Duration]string{time.Second: "", 1900 * time.Millisecond: line, time.Hour: line} {
		synctest.Test(t, func(t *testing.T) {
			var out, errOut strings.Builder
			done := (&Streams{Out: &out, Err: &errOut}).Waiting("asking one")
			<-time.After(wait)
			done()
			if out.Len() > 0 || errOut.String() != want {
				t.Errorf("after %v: printed %q and %q, want only %q", wait, &out, &errOut, want)
			}
		})
	}
}
