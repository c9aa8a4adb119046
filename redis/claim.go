package redis

import (
	"bytes"
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// A claim is an attribute that asks other writers of a key to wait. Its value is a token of the claimant, and the next commit deletes it.
// It lapses, because the claimant's node may fail. Commits stay conditional, so a lapsed claim never costs an acknowledged write.
const (
	// attrRename keeps the source of a RENAME as it is until the target has its value.
	attrRename  = replica.AttrRedisPrefix + "rename"
	renameLease = 3 * time.Second

	// attrTurn is for a writer that keeps losing to others. A node that is nearer to the primary could otherwise starve it.
	attrTurn            = replica.AttrRedisPrefix + "turn"
	turnLease           = time.Second
	conflictsBeforeTurn = 3
)

// errClaimed means that a RENAME has claimed the key.
const errClaimed replyError = "TRYAGAIN another RENAME holds the key; nothing was changed"

func newToken() []byte { return []byte(rand.Text()[:13]) }

// claim returns one of the two claims, or nil.
func (f *found) claim(attr string) *replica.Attr {
	if f.session == nil {
		return nil
	}
	i, ok := slices.BinarySearchFunc(f.session.Attrs, attr, func(a *replica.Attr, name string) int { return strings.Compare(a.Name, name) })
	if !ok {
		return nil
	}
	return f.session.Attrs[i]
}

func (f *found) hasClaim(attr string, token []byte) bool {
	a := f.claim(attr)
	return a != nil && bytes.Equal(a.Value, token)
}

// claimOfOther returns the attribute of a claim for which the holder of a token must wait, or "".
func (f *found) claimOfOther(token []byte, now time.Time) string {
	for _, c := range []struct {
		attr  string
		lease time.Duration
	}{{attrRename, renameLease}, {attrTurn, turnLease}} {
		switch a := f.claim(c.attr); {
		case a == nil:
		case bytes.Equal(a.Value, token):
			return ""
		case now.Sub(time.UnixMilli(a.Stamp.Wall())) < c.lease:
			return c.attr
		}
	}
	return ""
}

// awaitClaim pauses before the next attempt: briefly at first, because most claims last for a round trip or two.
func (w *writer) awaitClaim(ctx context.Context) error {
	d := min(max(w.waited/2, 500*time.Microsecond), 20*time.Millisecond)
	pause(ctx, d)
	w.waited += d
	return errAgain
}

// claimTurn claims a key without a condition, which cannot lose to other writers.
func (w *writer) claimTurn(ctx context.Context, f *found) error {
	if w.token == nil {
		w.token = newToken()
	}
	w.conflicts = 0
	// If this fails, the next attempt runs without a claim, and reports whatever is wrong with the store.
	_, _ = w.server.conf.Store.Commit(ctx, &replica.Commit{Key: f.session.Key, Changes: []replica.Change{{Name: attrTurn, Value: w.token}}})
	return errAgain
}
