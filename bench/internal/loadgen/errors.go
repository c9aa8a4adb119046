package loadgen

import (
	"errors"
	"sync"
)

// The kinds of errors that are counted apart from requests that were refused or timed out.
var (
	ErrWrong = errors.New("wrong answer")   // No correct store gives this answer.
	ErrShort = errors.New("too few copies") // The change took effect, but on too few nodes.
)

// FaultsMax is how many errors are described; the rest are only counted.
const FaultsMax = 10

// Errors counts the errors of requests. The zero value is ready for concurrent use.
type Errors struct {
	mu     sync.Mutex // guards counts
	counts ErrorCounts
}

// ErrorCounts holds the number of errors of each kind, and the descriptions of the first few.
type ErrorCounts struct {
	Failed, Wrong, Short int
	Faults               []string
}

// Add counts an error.
func (e *Errors) Add(err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case errors.Is(err, ErrWrong):
		e.counts.Wrong++
	case errors.Is(err, ErrShort):
		e.counts.Short++
	default:
		e.counts.Failed++
	}
	if len(e.counts.Faults) < FaultsMax {
		e.counts.Faults = append(e.counts.Faults, err.Error())
	}
}

// Counts returns the errors so far. The descriptions are read-only.
func (e *Errors) Counts() ErrorCounts {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.counts
}
