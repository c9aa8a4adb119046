package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/redis"
	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/store"
	"github.com/sessnode/sessnode/wire"
)

// ImportFile imports the sessions in a file.
func ImportFile(ctx context.Context, std *display.Streams, conn remote.Flags, keyFile, name string, asJSON bool) error {
	if conn.App != "" {
		fmt.Fprintln(std.Err, "WARNING: -app applies only to an import from Redis: the sessions of a file keep their applications")
	}
	from := &countedReader{from: std.In}
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return exit.AsConfig(err)
		}
		defer file.Close()
		from.from = file
		if info, err := file.Stat(); err == nil {
			from.size = info.Size()
		}
	}
	key, err := decryptionKey(ctx, std, conn, keyFile)
	if err != nil {
		return err
	}
	begun := std.Waiting("waiting for the export to begin")
	file, err := store.NewExportReader(from, key)
	begun()
	if errors.Is(err, store.ErrExportKey) {
		err = fmt.Errorf("%w: name the source cluster's key with -from-key-file", err)
	}
	if err != nil {
		return exit.Configf("%s: %w", name, err)
	}
	c, err := remote.Dial(ctx, std, conn)
	if err != nil {
		return err
	}
	defer c.Close()
	im := &importer{store: newRetryingStore(c), found: make(chan *replica.Session)}
	done := std.Track("importing", func() string { return im.progress() + from.progress() })
	err = im.load(ctx, file)
	done()
	if errors.Is(err, store.ErrExport) {
		err = exit.Configf("%s: %w; the sessions before that point were imported", name, err)
	}
	if err == nil && im.all == 0 {
		fmt.Fprintln(std.Err, "WARNING: nothing was imported, because the export has no sessions: check -node and -app of 'sessnode export'")
	}
	return im.finish(std.Out, asJSON, explain(err))
}

// decryptionKey reads the source cluster's key from the file from or, without one, uses the target cluster's key.
func decryptionKey(ctx context.Context, std *display.Streams, conn remote.Flags, from string) (wire.Key, error) {
	if from != "" {
		return secret.ReadKeyFile(from)
	}
	key, err := remote.Key(ctx, std, conn)
	return cmp.Or(key, wire.DevelopmentKey()), err
}

// countedReader counts the bytes of a file that are read.
type countedReader struct {
	from io.Reader
	size int64 // 0: not known
	read atomic.Int64
}

// Read implements io.Reader.
func (r *countedReader) Read(b []byte) (int, error) {
	n, err := r.from.Read(b)
	r.read.Add(int64(n))
	return n, err
}

func (r *countedReader) progress() string {
	if r.size == 0 {
		return ""
	}
	return fmt.Sprintf(", %d %% of the file", 100*r.read.Load()/r.size)
}

// importer is the state of a running import.
type importer struct {
	store retryingStore
	found chan *replica.Session
	importTally
}

// load imports all sessions of an export.
func (im *importer) load(ctx context.Context, file *store.ExportReader) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var writers sync.WaitGroup
	for range concurrency {
		writers.Go(func() {
			for s := range im.found {
				err := im.put(ctx, s)
				database, _ := replica.RedisDatabase(s.Key.ID) // 0 for other sessions
				if err := im.count(s, database, err); err != nil {
					fail(err)
				}
			}
		})
	}
	err := im.read(ctx, file)
	close(im.found)
	writers.Wait()
	return cmp.Or(context.Cause(ctx), err)
}

// put imports one session. The cluster gives the same answer if it has the session and if it has a later expiry of it, so put looks which
// it is.
func (im *importer) put(ctx context.Context, s *replica.Session) error {
	_, err := im.store.Commit(ctx, &replica.Commit{Key: s.Key, Import: s})
	if !errors.Is(err, replica.ErrExists) || s.Ending != replica.Alive {
		return err
	}
	_, loadErr := im.store.Load(ctx, &replica.Load{Key: s.Key, Peek: true, Only: &replica.Selection{}})
	if errors.Is(loadErr, replica.ErrNotFound) {
		return redis.ErrDeletedHere
	}
	return cmp.Or(loadErr, err)
}

// read sends the sessions of an export to im.found.
func (im *importer) read(ctx context.Context, file *store.ExportReader) error {
	for {
		now, _ := im.store.Time()
		// A message carries the time since the last access, which the client computes from a monotonic time of zero.
		sessions, err := file.Next(replica.Instant{Wall: now.UnixMilli()})
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		for _, s := range sessions {
			if s.Key.InQueue() { // after a rollback, an earlier release exports the records of consumer groups as sessions
				continue
			}
			select {
			case im.found <- s:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}
