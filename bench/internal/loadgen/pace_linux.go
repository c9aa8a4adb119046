package loadgen

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Pace holds the callers of [Closed] to a fixed rate, where [Open] is not precise enough. It uses a timerfd, which wakes its reader within
// microseconds; Go's timers can wake an idle process a millisecond late, which would count as latency. The caller that reads the timerfd
// sends the request itself, to avoid a hand-over between threads.
type Pace struct {
	timer    *os.File
	interval time.Duration
	began    time.Time

	mu   sync.Mutex // held by the caller that waits for the next request; guards the rest
	due  uint64     // requests that were due at the last read
	made uint64     // how many of those the callers have taken
}

// NewPace starts a pace immediately. Its owner must stop it.
func NewPace(rate float64) (*Pace, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("timerfd: %w", err)
	}
	p := &Pace{timer: os.NewFile(uintptr(fd), "timerfd"), interval: time.Duration(float64(time.Second) / rate)}
	every := unix.NsecToTimespec(int64(p.interval))
	p.began = time.Now()
	if err := unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Interval: every, Value: every}, nil); err != nil {
		return nil, errors.Join(fmt.Errorf("timerfd, every %v: %w", p.interval, err), p.timer.Close())
	}
	return p, nil
}

// Next waits until a request is due and returns its scheduled time. ok is false once the pace is stopped.
func (p *Pace) Next() (due time.Time, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.made == p.due {
		var expired [8]byte
		if _, err := p.timer.Read(expired[:]); err != nil {
			return time.Time{}, false
		}
		p.due += binary.NativeEndian.Uint64(expired[:])
	}
	p.made++
	return p.began.Add(time.Duration(p.made) * p.interval), true
}

// Stop wakes all waiting callers.
func (p *Pace) Stop() { _ = p.timer.Close() } // nothing was written
