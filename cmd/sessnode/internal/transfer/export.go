package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/store"
	"github.com/sessnode/sessnode/wire"
)

// Export saves the sessions of a cluster in a file.
func Export(ctx context.Context, std *display.Streams, conn remote.Flags, app, name string) error {
	key, err := encryptionKey(ctx, std, conn)
	if err != nil {
		return err
	}
	started := time.Now()
	c, err := remote.Dial(ctx, std, conn)
	if err != nil {
		return err
	}
	defer c.Close()
	asked := std.Waiting("asking " + conn.Nodes)
	slots, err := c.Slots(ctx)
	asked()
	if err != nil {
		return err
	}
	to, err := newExportFile(std, name)
	if err != nil {
		return err
	}
	defer to.discard()
	x := &exporter{store: newRetryingStore(c), app: app, slots: slots, found: make(chan *replica.Session, concurrency)}
	done := std.Track("exporting", x.progress)
	err = x.save(ctx, to, key, started)
	done()
	if err != nil {
		return explain(err)
	}
	var incomplete error
	switch {
	case x.isPartial.Load():
		incomplete = exit.Explain(replica.ErrUnavailable, "a member is unreachable, and may hold sessions that %s lacks: export again when "+
			"'sessnode status' shows no missing member", to.markPartial())
	case app != "" && x.sessions.Load()+x.logouts.Load() == 0:
		return exit.Explain(replica.ErrNotFound, "nothing was exported: application %q has no sessions or logouts; 'sessnode sessions -by app' "+
			"lists the applications", app)
	}
	if err := to.keep(); err != nil {
		return err
	}
	_, err = fmt.Fprintf(to.messages, "sessions exported: %d\nlogouts exported: %d\nsize: %s\n", x.sessions.Load(), x.logouts.Load(), display.Size(to.written))
	return cmp.Or(incomplete, err)
}

// encryptionKey reads the cluster's key, which protects an export. Without one it is the development key.
func encryptionKey(ctx context.Context, std *display.Streams, conn remote.Flags) (wire.Key, error) {
	key, err := remote.Key(ctx, std, conn)
	switch {
	case err != nil:
		return key, err
	case key.IsZero():
		fmt.Fprintln(std.Err, "no key was given: anyone can read the export")
		return wire.DevelopmentKey(), nil
	case key.IsClient():
		return key, fmt.Errorf("%w: name it with -key-file", wire.ErrClientKey)
	}
	return key, nil
}

// exporter is the state of a running export. Each reader takes the next unread slot.
type exporter struct {
	store retryingStore
	app   string // empty: all
	slots int
	found chan *replica.Session

	begun, done       atomic.Int64 // slots
	sessions, logouts atomic.Int64
	isPartial         atomic.Bool // a member is unreachable, and may hold other sessions
}

func (x *exporter) progress() string {
	return fmt.Sprintf("%d of %s, %s", x.done.Load(), display.Count(x.slots, "slot"), display.Count(x.sessions.Load(), "session"))
}

// save writes all sessions to an export. The client was started at the given time.
func (x *exporter) save(ctx context.Context, to *exportFile, key wire.Key, started time.Time) error {
	w, err := store.NewExportWriter(to, key)
	if err != nil {
		return err
	}
	now := func() replica.Instant {
		return replica.Instant{Mono: time.Since(started), Wall: time.Now().UnixMilli()}
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var readers sync.WaitGroup
	for range concurrency {
		readers.Go(func() {
			if err := x.readSlots(ctx); err != nil {
				fail(err)
			}
		})
	}
	go func() { // it ends with the readers, which the loop below waits for
		readers.Wait()
		close(x.found)
	}()
	for s := range x.found {
		if s.Ending == replica.Alive {
			x.sessions.Add(1)
		} else {
			x.logouts.Add(1)
		}
		if err := w.Write(now(), s); err != nil {
			fail(err)
		}
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	return w.Close(now())
}

func (x *exporter) readSlots(ctx context.Context) error {
	for {
		slot := x.begun.Add(1) - 1
		if slot >= int64(x.slots) {
			return nil
		}
		if err := x.readSlot(ctx, uint32(slot)); err != nil {
			return err
		}
		x.done.Add(1)
	}
}

// readSlot sends the sessions of a slot to x.found, in key order.
func (x *exporter) readSlot(ctx context.Context, slot uint32) error {
	partial, err := sessions.Records(ctx, x.store, x.app, int(slot), func(page []*replica.Session) (int, error) {
		for i, s := range page {
			whole, err := x.loadFull(ctx, s)
			switch {
			case err == nil:
				select {
				case x.found <- whole:
				case <-ctx.Done():
					return i, ctx.Err()
				}
			case errors.Is(err, replica.ErrDestroyed):
				return i, nil // The next page has the logout.
			case !replica.Gone(err):
				return i, err
			}
		}
		return len(page), nil
	})
	if partial {
		x.isPartial.Store(true)
	}
	return err
}

// loadFull loads the full state of a listed session.
func (x *exporter) loadFull(ctx context.Context, s *replica.Session) (*replica.Session, error) {
	if s.Ending != replica.Alive {
		return s, nil
	}
	res, err := x.store.Load(ctx, &replica.Load{Key: s.Key, Peek: true, Deleted: true})
	return res.Session, err
}
