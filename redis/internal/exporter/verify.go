package exporter

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/redis/redisexport"
)

// idHash stands for the id of a session, and takes less memory.
type idHash uint64

func hashOf(id string) idHash { return idHash(maphash.String(digestSeed, id)) }

// copied is what an export remembers of an entry that it has written.
type copied struct {
	digest   uint64
	deadline int64
}

// expiryMargin allows for the cluster and Redis to expire a key at slightly different times.
const expiryMargin = time.Second

// verify fails unless the cluster still has exactly the keys that were copied, and Redis has kept them. Keys may have expired.
func (x *job) verify(ctx context.Context) error {
	changed, lost := 0, 0
	err := x.walk(ctx, "verifying", func(entries []entry) error {
		entries = slices.DeleteFunc(entries, entry.isLeftOut)
		places, err := x.to.locate(ctx, entries)
		if err != nil {
			return err
		}
		for i, e := range entries {
			c, isCopied := x.copies[hashOf(e.id)]
			if places[i] == elsewhere && !isCopied || x.endsWithin(e.deadline, expiryMargin) {
				continue
			}
			delete(x.copies, hashOf(e.id))
			if !isCopied || c.isOutdatedBy(e) {
				changed++
			} else if places[i] != present {
				lost++
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, gone := range x.copies {
		if !x.endsWithin(gone.deadline, expiryMargin) {
			changed++
		}
	}
	switch {
	case changed > 0:
		return fmt.Errorf("%w: it has written or deleted %d of its keys during the export", redisexport.ErrInUse, changed)
	case lost > 0:
		return x.to.Failed(fmt.Errorf("it has lost %d of the copied keys: it has evicted them, or another program has deleted them", lost))
	}
	return nil
}

// isOutdatedBy reports whether a key now has another value, or ends sooner. A failover alone can make it end later.
func (c copied) isOutdatedBy(e entry) bool {
	endsSooner := e.deadline != 0 && (c.deadline == 0 || e.deadline < c.deadline)
	return c.digest != e.digest || endsSooner
}

// endsWithin reports whether a deadline, which is 0 for none, is at most a duration away.
func (x *job) endsWithin(deadline int64, d time.Duration) bool {
	return deadline != 0 && deadline <= x.from.Keys.Now().Add(d).UnixMilli()
}
