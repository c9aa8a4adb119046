package transfer

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"slices"
	"time"

	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/store"
	"github.com/sessnode/sessnode/wire"
)

// keySet has the keys of the sessions and logouts in an export. They are sorted hashes, so that each takes only eight bytes.
type keySet []uint64

var keySeed = maphash.MakeSeed()

// readKeys reads a whole export as an import would.
func readKeys(ctx context.Context, from io.Reader, key wire.Key) (keys keySet, err error) {
	err = readExport(ctx, from, key, replica.Instant{Wall: time.Now().UnixMilli()}, func(s *replica.Session) {
		keys = append(keys, maphash.Comparable(keySeed, s.Key))
	})
	slices.Sort(keys)
	return keys, err
}

// checkCount returns an error unless the export has as many sessions and logouts as were written.
func (keys keySet) checkCount(written int) error {
	if len(keys) != written {
		return fmt.Errorf("the export has %d sessions and logouts, but %d were written", len(keys), written)
	}
	return nil
}

// countLacking counts the sessions that an import of another file would still restore, and those of them that are not in the set. A
// session that has been logged out since is in the set.
func (keys keySet) countLacking(ctx context.Context, name string, key wire.Key, at time.Time) (lacking, live int, err error) {
	file, err := os.Open(name)
	if err != nil {
		return 0, 0, err
	}
	defer file.Close() // It was only read.
	now := replica.Instant{Wall: at.UnixMilli()}
	err = readExport(ctx, file, key, now, func(s *replica.Session) {
		if !isLive(s, now) {
			return
		}
		live++
		if _, found := slices.BinarySearch(keys, maphash.Comparable(keySeed, s.Key)); !found {
			lacking++
		}
	})
	return lacking, live, err
}

func isLive(s *replica.Session, now replica.Instant) bool {
	isIdle := s.Settings.Idle > 0 && now.Mono-s.Accessed >= s.Settings.Idle
	return s.Ending == replica.Alive && now.Wall < s.Settings.Deadline && !isIdle
}

// readExport calls visit for each session and logout of an export.
func readExport(ctx context.Context, from io.Reader, key wire.Key, now replica.Instant, visit func(*replica.Session)) error {
	export, err := store.NewExportReader(from, key)
	if err != nil {
		return err
	}
	return visitExport(ctx, export, func() replica.Instant { return now }, func(s *replica.Session) error {
		visit(s)
		return nil
	})
}

// visitExport calls visit for each session and logout that an export has left, until visit fails.
func visitExport(ctx context.Context, export *store.ExportReader, now func() replica.Instant, visit func(*replica.Session) error) error {
	for ctx.Err() == nil {
		sessions, err := export.Next(now())
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		for _, s := range sessions {
			if s.Key.InQueue() { // After a rollback, an earlier release exports the records of consumer groups as sessions.
				continue
			}
			if err := visit(s); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}
