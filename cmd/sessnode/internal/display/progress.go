package display

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"

	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/internal/sleep"
)

// QuietMax is how long a command may wait without showing why. With its start and a poll, that stays under two seconds.
const QuietMax = 1500 * time.Millisecond

// Notice shows why a command waits: in the last line of a terminal, otherwise as a line for each change.
type Notice struct {
	out  io.Writer
	bar  *progressbar.ProgressBar // nil if the output is not a terminal
	what string
	last string
}

// Show updates the reason.
func (n *Notice) Show(why string) {
	switch {
	case n.bar != nil:
		n.bar.Describe(n.what + ": " + why)
		_ = n.bar.Add(1) // as in spin
	case why != n.last:
		fmt.Fprintf(n.out, "%s: %s\n", n.what, why)
	}
	n.last = why
}

// End clears the last line of the terminal. It may be called more than once.
func (n *Notice) End() {
	if n.bar != nil {
		_ = n.bar.Finish() // as in spin
	}
}

// Steps shows the progress of a task with a known number of steps: a bar on a terminal, otherwise a line for each quarter.
type Steps struct {
	out   io.Writer
	bar   *progressbar.ProgressBar // nil if the output is not a terminal
	what  string
	done  int
	total int
}

// Step counts one step.
func (s *Steps) Step() {
	s.done++
	if s.bar != nil {
		_ = s.bar.Set(s.done) // as in spin
		return
	}
	if s.done%max(s.total/4, 1) == 0 {
		fmt.Fprintf(s.out, "%s: %d of %d\n", s.what, s.done, s.total)
	}
}

// Say prints a line above the bar.
func (s *Steps) Say(format string, args ...any) {
	if s.bar != nil {
		_ = s.bar.Clear() // as in spin
	}
	fmt.Fprintf(s.out, format+"\n", args...)
}

// Waiting says what the command is doing if the caller does not call done within QuietMax: with a spinner on a terminal, otherwise in a
// line.
func (std *Streams) Waiting(what string) (done func()) {
	if !IsTerminal(std.Err) {
		return std.WaitingForInput(what)
	}
	return afterQuiet(func(ctx context.Context) { std.spin(ctx, what) })
}

// WaitingForInput is Waiting without a spinner, which would overwrite what the user types.
func (std *Streams) WaitingForInput(what string) (done func()) {
	return afterQuiet(func(context.Context) { fmt.Fprintf(std.Err, "still %s\n", Escape(what)) })
}

// afterQuiet calls show unless the caller calls done within QuietMax. done cancels its context and waits for it, so show owns the last
// line of the terminal until then.
func afterQuiet(show func(context.Context)) (done func()) {
	return background.Go(context.Background(), func(ctx context.Context) {
		if sleep.For(ctx, QuietMax) {
			show(ctx)
		}
	})
}

// spin shows a spinner until ctx is done.
func (std *Streams) spin(ctx context.Context, what string) {
	bar := progressbar.NewOptions(-1, progressbar.OptionSetWriter(std.Err), progressbar.OptionSetDescription(what),
		progressbar.OptionSpinnerType(14), progressbar.OptionSetSpinnerChangeInterval(0), progressbar.OptionClearOnFinish())
	defer bar.Finish()
	for range background.NowAndEvery(ctx, 100*time.Millisecond) {
		_ = bar.Add(1) // terminal errors do not matter
	}
}

// Notice returns a notice that begins with the given text.
func (std *Streams) Notice(what string) *Notice {
	n := &Notice{out: std.Err, what: what}
	if IsTerminal(std.Err) {
		n.bar = progressbar.NewOptions(-1, progressbar.OptionSetWriter(std.Err), progressbar.OptionSetDescription(what),
			progressbar.OptionSpinnerType(14), progressbar.OptionClearOnFinish())
	}
	return n
}

// Steps returns the progress of a task with total steps.
func (std *Streams) Steps(what string, total int) *Steps {
	s := &Steps{out: std.Err, what: what, total: total}
	if IsTerminal(std.Err) {
		s.bar = progressbar.NewOptions(total, progressbar.OptionSetWriter(std.Err), progressbar.OptionSetDescription(what),
			progressbar.OptionShowCount(), progressbar.OptionSetWidth(30), progressbar.OptionClearOnFinish())
	}
	return s
}

// trackEvery is how often a long task is reported when the output is not a terminal.
const trackEvery = 10 * time.Second

// Track shows the progress of a task once it has taken QuietMax, until the caller calls done.
func (std *Streams) Track(what string, how func() string) (done func()) {
	every := trackEvery
	if IsTerminal(std.Err) {
		every = 200 * time.Millisecond
	}
	return afterQuiet(func(ctx context.Context) {
		notice := std.Notice(what)
		defer notice.End()
		notice.Show(how())
		for sleep.For(ctx, every) {
			notice.Show(how())
		}
	})
}

// Width returns the number of columns of a terminal.
func Width(f *os.File) int {
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil || width < 20 {
		return 80
	}
	return width
}
