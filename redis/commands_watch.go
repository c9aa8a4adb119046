package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/replica"
)

// WATCH lets a client make EXEC depend on keys that it has read. Other nodes write those keys without telling this one, so the connection
// remembers the version of each, and EXEC compares them as part of its commit.

// version identifies one state of a key.
type version struct {
	generation uint64
	exists     bool
	stamp      replica.Stamp // stamp is that of the session or its tombstone, and zero if there is neither.
	deadline   int64         // deadline is found.slidingDeadline.
}

func (f *found) version() version {
	return version{f.generation, f.session != nil, f.stamp, f.slidingDeadline()}
}

// follows reports whether nothing was written since an earlier version. A tombstone may have gone.
func (v version) follows(earlier version) bool {
	return v == earlier || !v.exists && !earlier.exists && v.generation == earlier.generation && v.stamp.IsZero()
}

// watchedKey is a key after WATCH.
type watchedKey struct {
	name    name
	version version
	// seen is the key as EXEC first found it. The holds of failed attempts change its version, so later ones compare the content.
	seen *found
}

// errWatchedChanged ends a transaction without any change.
var errWatchedChanged = errors.New("redis: a watched key has changed")

func watch(ctx context.Context, r *request) error {
	c := &r.conn.client
	if c.batch != nil {
		return replyError("ERR WATCH inside MULTI is not allowed")
	}
	for _, key := range r.args {
		n := r.name(key)
		if slices.ContainsFunc(c.watched, func(w watchedKey) bool { return w.name == n }) {
			continue
		}
		var f found
		var err error = replyError(fmt.Sprintf("ERR too many watched keys: the limit is %d, with names of %d bytes together", atomicKeysMax, watchedBytesMax))
		if len(c.watched) < atomicKeysMax && c.watchedBytes+len(key) <= watchedBytesMax {
			f, err = r.conn.server.findSettled(ctx, n, selectionOf())
		}
		if err != nil {
			c.watchFailed = true // some clients hide the error, and EXEC must not run unguarded
			return err
		}
		c.watched, c.watchedBytes = append(c.watched, watchedKey{name: n, version: f.version()}), c.watchedBytes+len(key)
	}
	r.reply.ok()
	return nil
}

// watchedBytesMax bounds the names of the keys that a connection watches.
const watchedBytesMax = 256 << 10

func unwatch(c *conn, r *request) {
	c.client.unwatch()
	r.reply.ok()
}

func (c *client) unwatch() { c.watched, c.watchedBytes, c.watchFailed = nil, 0, false }

// check loads a watched key into a workspace, whose commit then depends on it.
func (w *watchedKey) check(ctx context.Context, space *workspace) error {
	k, err := space.key(ctx, w.name, namesOnly)
	switch {
	case err != nil:
		return err
	case w.seen == nil && k.version().follows(w.version):
		w.seen = &k.found
	case w.seen == nil || !w.seen.hasSameContent(&k.found):
		return errWatchedChanged
	}
	return nil
}

// hasSameContent reports whether two whole versions of a key differ at most in their holds.
func (f *found) hasSameContent(other *found) bool {
	a, b := f.session, other.session
	if f.generation != other.generation || a == nil || b == nil {
		return f.generation == other.generation && a == b
	}
	content := func(s *replica.Session) []*replica.Attr {
		return slices.DeleteFunc(slices.Clone(s.Attrs), func(a *replica.Attr) bool { return model.Has(a.Name, model.Hold) })
	}
	return a.Settings.Deadline == b.Settings.Deadline &&
		slices.EqualFunc(content(a), content(b), func(x, y *replica.Attr) bool { return x.Name == y.Name && x.Stamp == y.Stamp })
}
