package chaoscmd

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/sessnode/sessnode/chaos"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
)

// plainEvery is the time between two lines of progress when the output is not a terminal.
const plainEvery = 5 * time.Second

// runProgress shows the progress of a chaos run: in the last line of a terminal, otherwise as a line every plainEvery. It is
// not safe for concurrent use.
type runProgress struct {
	display.Line
	width func() int // width returns the width of the terminal.

	last   chaos.Progress
	lastAt time.Time
}

func newRunProgress(std *display.Streams) *runProgress {
	return &runProgress{
		Line:   std.Spinner("", progressbar.OptionSetSpinnerChangeInterval(0), progressbar.OptionSetElapsedTime(false)),
		width:  func() int { return display.Width(std.Err.(*os.File)) },
		lastAt: time.Now(),
	}
}

// show updates the progress line.
func (r *runProgress) show(now chaos.Progress) {
	if now.Phase != r.last.Phase && now.Phase != chaos.PhaseLoad {
		r.last.Phase, r.lastAt = now.Phase, time.Now() // the start of a phase has its own line
	}
	since := time.Since(r.lastAt)
	if r.Bar == nil && since < plainEvery {
		return
	}
	text := progressText(now, float64(now.Asked-r.last.Asked)/max(since.Seconds(), 0.1))
	r.last, r.lastAt = now, time.Now()
	if r.Bar == nil {
		fmt.Fprintln(r.Out, "         "+text)
		return
	}
	r.Bar.Describe(display.Truncate(text, r.width()-10)) // leave room for the spinner
	_ = r.Bar.Add(1)                                     // terminal errors do not stop the run
}

// progressText describes the progress of a run; rate is in operations per second.
func progressText(now chaos.Progress, rate float64) string {
	seconds := fmt.Sprintf("%.0f s", now.For.Seconds())
	switch now.Phase {
	case chaos.PhaseLoad:
		text := fmt.Sprintf("%v left, %.0f operations per second, %.2f %% answered, %d in flight", now.Left.Round(time.Second), rate,
			100*float64(now.Answered)/float64(max(now.Asked, 1)), now.UnderWay)
		if now.Left == 0 {
			text = fmt.Sprintf("the load is ending, %s in flight", display.Count(now.UnderWay, "operation"))
		}
		if len(now.Faults) > 0 {
			text += "; " + strings.Join(now.Faults, ", ")
		}
		return text
	case chaos.PhaseRead:
		return fmt.Sprintf("%s for %s: %d of %s", now.Phase, seconds, now.Done, display.Count(now.Total, "answer"))
	}
	if now.Waiting != "" {
		return fmt.Sprintf("%s for %s: %s", now.Phase, seconds, now.Waiting)
	}
	return fmt.Sprintf("%s for %s", now.Phase, seconds)
}

// stopOnError is a writer that calls stop when a write fails.
type stopOnError struct {
	out  io.Writer
	stop func()
}

// Write implements [io.Writer].
func (w stopOnError) Write(b []byte) (int, error) {
	n, err := w.out.Write(b)
	if err != nil {
		w.stop()
	}
	return n, err
}
