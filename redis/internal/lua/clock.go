package lua

import (
	"runtime"
	"sync/atomic"
	"time"
)

// A run that has taken more than shortTime continues in turns of turnTime. Both are short, because each script in a burst of new ones takes
// shortTime from the heartbeats.
const (
	shortTime = 50 * time.Microsecond
	turnTime  = 200 * time.Microsecond
)

// ErrKilled ends a run after [Clock.Kill]. The text is that of Redis.
var ErrKilled = &LimitError{"ERR Script killed by user with SCRIPT KILL..."}

// Clock measures the time of one run, including that of its commands, and shares the CPUs among long runs. Only Kill and IsKilled may be
// called from another goroutine than that of the run.
type Clock struct {
	// IsTrial limits the run to trialSteps and trialTime, so that hundreds of such runs together cannot make another exceed a limit.
	IsTrial bool

	steps   int           // steps is roughly the work that the interpreter has done.
	started time.Time     // started is moved forward by the length of each pause.
	words   int           // words counts the words of the script's own command and of those that it has called. Each raises the limits.
	turnEnd time.Duration // turnEnd counts from started, and is zero without a turn.
	pauses  int           // pauses counts the calls of Pause that Resume has not matched yet.
	used    time.Duration // used is the time before the current pause.
	killed  atomic.Bool
}

// Kill makes the run end with [ErrKilled].
func (c *Clock) Kill() { c.killed.Store(true) }

// IsKilled reports whether Kill was called.
func (c *Clock) IsKilled() bool { return c.killed.Load() }

// AllowFor raises the limits for a key that the script uses as a whole, because a short command on a large set is much work.
func (c *Clock) AllowFor(keyBytes int) { c.words += keyBytes / keyBytesPerWord }

// Pause stops the clock and frees the CPU until Resume, while a command waits for other nodes. It does nothing if c is nil.
func (c *Clock) Pause() {
	if c == nil {
		return
	}
	c.pauses++
	if c.pauses == 1 {
		c.LeaveTurn()
		c.used = time.Since(c.started)
	}
}

// Resume undoes one Pause.
func (c *Clock) Resume() {
	if c == nil {
		return
	}
	c.pauses--
	if c.pauses == 0 {
		c.started = time.Now().Add(-c.used)
	}
}

// LeaveTurn frees the CPU for other scripts before a wait that counts as the script's time.
func (c *Clock) LeaveTurn() {
	if c.turnEnd != 0 {
		c.turnEnd = 0
		endTurn()
	}
}

// Check returns a [*LimitError] if the run must end. A command calls it between the parts of its work. It returns nil if c is nil.
func (c *Clock) Check() error {
	if c == nil {
		return nil
	}
	return c.check(5 * turnTime) // A script of a few ordinary commands should not queue behind long ones.
}

// check is Check for a run that needs a turn after the time free. The wait for a turn counts as the script's time, so that any number of
// runaway scripts end together.
func (c *Clock) check(free time.Duration) error {
	used := time.Since(c.started)
	left := timeMax + min(time.Duration(c.words)*wordTime, wordsTimeMax) - used
	if c.IsTrial {
		left = trialTime - used
	}
	switch {
	case c.IsKilled():
		return ErrKilled
	case c.pauses > 0:
		return nil
	case left < 0 || c.steps > trialSteps && c.IsTrial:
		return errTime
	case used < max(free, c.turnEnd):
		return nil
	case c.turnEnd != 0:
		c.LeaveTurn()
		runtime.Gosched() // there may be only one CPU
	}
	if !takeTurn(left) {
		return errTime
	}
	c.turnEnd = time.Since(c.started) + turnTime
	return nil
}

// turns has an element for each long script that is computing. The other CPUs stay free for requests and heartbeats.
var turns = make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))

func takeTurn(patience time.Duration) bool {
	select {
	case turns <- struct{}{}:
		return true
	default:
	}
	select {
	case turns <- struct{}{}:
		return true
	case <-time.After(patience):
		return false
	}
}

func endTurn() { <-turns }
