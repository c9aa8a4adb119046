package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/redis/internal/protocol"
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
	return version{f.generation, f.Session != nil, f.stamp, f.slidingDeadline()}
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
		return protocol.Error("ERR WATCH inside MULTI is not allowed")
	}
	if err := c.watches.add(ctx, r); err != nil {
		c.watches.failed = true // some clients hide the error, and EXEC must not run unguarded
		return err
	}
	r.Reply.OK()
	return nil
}

// watches has the keys that a connection watches.
type watches struct {
	keys      []watchedKey // keys has at most atomicKeysMax keys.
	names     map[name]bool
	sizeBytes int // sizeBytes is the total length of the names.
	memory    share
	failed    bool // failed means that a WATCH has failed, so that EXEC must fail too.
}

// add watches the keys of a WATCH command.
func (w *watches) add(ctx context.Context, r *request) error {
	s, before := r.conn.server, len(w.keys)
	if w.names == nil {
		w.names = map[name]bool{}
	}
	for _, key := range r.Args {
		n := r.name(key)
		if w.names[n] {
			continue
		}
		if w.sizeBytes += len(key); len(w.keys) == atomicKeysMax || w.sizeBytes > s.atomicBytesMax() {
			return protocol.Error(fmt.Sprintf("ERR too many watched keys: the limit is %d, with names of %d bytes together", atomicKeysMax, s.atomicBytesMax()))
		}
		if err := w.memory.cover(w.sizeBytes + len(w.keys)*watchedKeyBytes); err != nil {
			return err
		}
		w.keys, w.names[n] = append(w.keys, watchedKey{name: n}), true
	}
	added := w.keys[before:]
	return inParallel(len(added), func(i int) error {
		f, err := s.findSettled(ctx, added[i].name, selectionOf())
		added[i].version = f.version()
		return err
	})
}

func unwatch(c *conn, r *request) {
	c.client.unwatch()
	r.Reply.OK()
}

func (c *client) unwatch() {
	c.watches.memory.release()
	c.watches = watches{}
}

// check loads a watched key into a workspace, whose commit then depends on it.
func (w *watchedKey) check(ctx context.Context, space *workspace) error {
	k, err := space.key(ctx, w.name, &step{namesOnly: true})
	switch {
	case err != nil || k.loaded == nil:
		return err
	case w.seen == nil && k.version().follows(w.version):
		w.seen = new(k.found)
	case w.seen == nil || !w.seen.hasSameContent(&k.found):
		return errWatchedChanged
	}
	return nil
}

// hasSameContent reports whether two whole versions of a key differ at most in their holds.
func (f *found) hasSameContent(other *found) bool {
	a, b := f.Session, other.Session
	if f.generation != other.generation || a == nil || b == nil {
		return f.generation == other.generation && a == b
	}
	content := func(s *replica.Session) []*replica.Attr {
		return slices.DeleteFunc(slices.Clone(s.Attrs), func(a *replica.Attr) bool { return model.Has(a.Name, model.Hold) })
	}
	return a.Settings.Deadline == b.Settings.Deadline &&
		slices.EqualFunc(content(a), content(b), func(x, y *replica.Attr) bool { return x.Name == y.Name && x.Stamp == y.Stamp })
}
