package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"time"
)

// GoroutinesFile is written into the directory of a run that hangs: the stacks of all goroutines.
const GoroutinesFile = "goroutines.txt"

// Limits of a run as a whole, beyond those of each wait. Starting takes at most a minute, the clients at most two, the end of the last
// fault three, healing and reading five; checking grows with the load.
const (
	overtimeMax  = 15 * time.Minute
	cleanupLimit = 15 * time.Second // for each cleanup of a run that hangs
)

// ErrHung means that a run exceeded the limit for runs of its length. Its text says where it hung.
var ErrHung = errors.New("the run hangs")

// overtime is how long a run may take beyond its load: 15 min plus half of the load.
func (o Options) overtime() time.Duration { return overtimeMax + o.Length/2 }

// onHang registers a cleanup for a run that hangs. It is called at most once.
func (p *progressMonitor) onHang(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cleanups = append(p.cleanups, do)
}

// watchdog calls run and returns its results. It gives up, and leaks run's goroutine, if run takes longer than load plus beyond, or
// continues for longer than beyond after ctx is done.
func (p *progressMonitor) watchdog(ctx context.Context, dir string, load, beyond time.Duration, run func() (*Result, error)) (*Result, error) {
	type outcome struct {
		*Result
		error
	}
	done := make(chan outcome, 1)
	go func() { // ends with run, so never if that hangs
		r, err := run()
		done <- outcome{r, err}
	}()
	late := time.NewTimer(load + beyond)
	defer late.Stop()
	stopped := ctx.Done()
	began := time.Now()
	for {
		select {
		case o := <-done:
			return o.Result, o.error
		case <-stopped:
			stopped = nil
			late.Reset(min(beyond, time.Until(began.Add(load+beyond))))
		case <-late.C:
			return nil, p.giveUp(dir, time.Since(began))
		}
	}
}

// giveUp writes the stacks of all goroutines to a file, runs the cleanups, the latest first, and returns ErrHung.
func (p *progressMonitor) giveUp(dir string, after time.Duration) error {
	at := p.snapshot()
	where := fmt.Sprintf("%q for %v", at.Phase, at.For.Round(time.Second))
	if at.Waiting != "" {
		where += ", waiting because " + at.Waiting
	}
	file := filepath.Join(dir, GoroutinesFile)
	err := fmt.Errorf("%w after %v: it was at %s; the goroutine stacks are in %s; 'sessnode chaos clean' removes what may be left",
		ErrHung, after.Round(time.Second), where, file)
	createErr := write(file, func(w io.Writer) error { return pprof.Lookup("goroutine").WriteTo(w, 2) })
	p.mu.Lock()
	cleanups := p.cleanups
	p.mu.Unlock()
	for _, do := range slices.Backward(cleanups) {
		done := make(chan struct{})
		go func() { // ends with the cleanup, which may hang too
			defer close(done)
			do()
		}()
		select {
		case <-done:
		case <-time.After(cleanupLimit):
		}
	}
	return errors.Join(err, createErr)
}
