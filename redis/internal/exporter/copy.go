package exporter

import (
	"context"
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/redis/redisexport"
)

// copyAll writes the selected keys to Redis.
func (x *job) copyAll(ctx context.Context) error {
	clear(x.report.LeftOut) // The counts of the survey are out of date.
	return x.walk(ctx, "copying", func(entries []entry) error {
		var small []entry
		for _, e := range entries {
			if e.isLeftOut() || e.value != nil {
				small = append(small, e)
			} else if err := x.copyLarge(ctx, e.id); err != nil {
				return err
			}
		}
		return x.copyBatch(ctx, small)
	})
}

func (x *job) copyLarge(ctx context.Context, id string) error {
	e, err := x.read(ctx, id)
	if err != nil || e.isGone() {
		return err
	}
	return x.copyBatch(ctx, []entry{e})
}

// copyBatch writes keys of one database, and counts those that are left out.
func (x *job) copyBatch(ctx context.Context, entries []entry) error {
	for _, e := range entries {
		if e.isLeftOut() {
			x.report.LeftOut[e.leftOut]++
		}
	}
	entries = slices.DeleteFunc(entries, entry.isLeftOut)
	places, err := x.to.locate(ctx, entries)
	if err != nil {
		return err
	}
	var missing []entry
	for i, e := range entries {
		switch {
		case places[i] == present:
			return fmt.Errorf("%w: a key has appeared in Redis before it was copied", redisexport.ErrInUse)
		case places[i] == elsewhere:
			x.report.LeftOut[redisexport.OtherPrimary]++
		case x.endsWithin(e.deadline, 0):
			x.report.LeftOut[redisexport.Expired]++
		default:
			missing = append(missing, e)
		}
	}
	if err := x.to.create(ctx, missing, x.from.Keys.Now()); err != nil {
		return err
	}
	for _, e := range missing {
		x.copies[hashOf(e.id)] = copied{digest: e.digest, deadline: e.deadline}
		x.report.Keys++
		x.report.Databases[e.name.Database]++
		if e.isShortened {
			x.report.Shortened++
		}
	}
	return nil
}
