package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/sessnode/sessnode/store"
)

// lookAtOthers returns the logs of other nodes and of earlier runs, with what reading them has shown.
func (l *Log) lookAtOthers(ctx context.Context, c *catalog) ([]*entry, error) {
	all, err := c.look(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range all {
		if problem := l.unusable[version(e.Stored)]; problem != nil {
			e.Problem = problem
		}
	}
	return where(all, func(e *entry) bool { return e.Name != l.logName }), err
}

// takeWith brings a log onto the disk with put, which is copyLog or absorbLog. An unusable log is recorded and is not an error.
func (l *Log) takeWith(ctx context.Context, c *catalog, e *entry, put func(context.Context, *entry, func(percent int)) error) error {
	began := time.Now()
	l.log.Info("restoring sessions from the archive", "of", e.node, "log", e.Name, "bytes", totalBytes(e.Files))
	l.announce(func() { l.taking = e.Name })
	err := put(ctx, e, func(percent int) {
		l.cfg.Report(fmt.Sprintf("restoring the sessions of %s from the archive, %d %%", e.node, percent))
	})
	l.announce(func() {
		l.taking = ""
		if err == nil {
			l.took[e.Name] = e
		}
	})
	if err == nil {
		l.log.Info("restored sessions from the archive", "took", time.Since(began).Round(time.Millisecond))
	}
	return l.noteUnusable(ctx, c, e, err)
}

// noteUnusable remembers a log whose contents have caused an error, and returns any other error.
func (l *Log) noteUnusable(ctx context.Context, c *catalog, e *entry, err error) error {
	if err = c.explainFailure(ctx, e, err); !isUnusable(err) || isFatal(err) {
		return err
	}
	e.Problem = err
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unusable[version(e.Stored)] = err
	return nil
}

// taken returns the logs that the disk has, by name.
func (l *Log) taken() map[string]*entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.took)
}

// hasTaken reports whether the disk has a log as it is now.
func (l *Log) hasTaken(e *entry) bool {
	before := l.taken()[e.Name]
	return before != nil && version(before.Stored) == version(e.Stored)
}

// remedyFor says what an operator can do about a log that cannot be used.
func remedyFor(e *entry) string {
	switch {
	case errors.Is(e.Problem, store.ErrLaterFormat):
		return "start the release that wrote it, or discard it with 'sessnode archive remove'"
	case errors.Is(e.Problem, store.ErrOtherNode):
		return "for a separate cluster set -archive-cluster NAME"
	case len(e.Files) == 0:
		return "copy each of its files NNNNNNNNNN-… to DIR/sessions.NNNNNNNN, run 'sessnode disk repair DIR', move the log's directory out of " +
			"the archive, and start its node with -disk DIR"
	}
	return "save what is readable with 'sessnode archive fetch' and 'sessnode disk repair', or discard it with 'sessnode archive remove'"
}
