package logqueue

import (
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBlockedLogDropsAndCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		log, began := Wrap(slog.New(slog.NewTextHandler(w, nil))).With("node", "a"), time.Now()
		for i := range linesMax + 7 {
			Wrap(log).Info("line", "i", i)
		}
		Flush(log)
		Flush(log)
		if took := time.Since(began); took != Patience || Dropped(log) != 7 || Warnings(log) == nil {
			t.Errorf("it took %v, dropped %d lines, and warns %q", took, Dropped(log), Warnings(log))
		}
		time.AfterFunc(2*warnFor, func() { w.Close() })
		text, _ := io.ReadAll(r)
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		if len(lines) != linesMax+1 || !strings.HasSuffix(lines[5], "node=a i=5") || !strings.HasSuffix(lines[linesMax], "lines=7") || Warnings(log) != nil {
			t.Errorf("%d lines were written, the last is %q, and it warns %q", len(lines), lines[len(lines)-1], Warnings(log))
		}
	})
}

func TestFailingLogIsCounted(t *testing.T) {
	r, closed := io.Pipe()
	r.Close()
	for name, w := range map[string]io.Writer{"closed": closed, "panics": nil} {
		synctest.Test(t, func(t *testing.T) {
			log := Wrap(slog.New(slog.NewTextHandler(w, nil)))
			log.Info("line")
			Flush(log)
			if Dropped(log) != 1 {
				t.Errorf("%s: %d lines were dropped, want 1", name, Dropped(log))
			}
		})
	}
}
