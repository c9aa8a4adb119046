package logout

import (
	"cmp"
	"context"
	"fmt"

	"github.com/sessnode/sessnode/replica"
)

// Fate is what became of a listed session. The commit that destroys an id does not tell, because it succeeds for an id that has ended.
type Fate uint8

// The fates.
const (
	Ended   Fate = iota // it was logged out, or the store does not record why it ended
	Renewed             // it lives on under a new id
	Expired
)

// Loader is the part of a store that [FateOf] needs.
type Loader interface {
	Load(ctx context.Context, l *replica.Load) (replica.Result, error)
}

// FateOf reads the fate of an id that has ended from its tombstone.
func FateOf(ctx context.Context, store Loader, key replica.Key) (Fate, error) {
	res, err := store.Load(ctx, &replica.Load{Key: key, Peek: true, Deleted: true})
	if err = cmp.Or(err, res.Err()); err != nil && !replica.Gone(err) { // older stores report a rejection only in the Result
		return Ended, fmt.Errorf("find out how session %s ended: %w", replica.ShortID(key.ID), err)
	}
	if res.Session != nil {
		switch res.Session.Reason {
		case replica.ReasonNewID:
			return Renewed, nil
		case replica.ReasonIdle, replica.ReasonLifetime:
			return Expired, nil
		}
	}
	return Ended, nil
}
