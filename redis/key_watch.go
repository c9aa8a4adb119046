package redis

import (
	"context"
	"errors"
	"slices"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/replica"
)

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

// watch notes the current version of a key.
func (s *keySpace) watch(ctx context.Context, w *watchedKey) error {
	f, err := s.findSettled(ctx, w.name, selectionOf())
	w.version = f.version()
	return err
}
