package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/lua"
	"github.com/sessnode/sessnode/redis/internal/protocol"
	"github.com/sessnode/sessnode/replica"
)

// A script or transaction may be repeated after a conflict, or stopped at a limit, and no client may see its partial result. So its
// commands run on private copies of the keys.

// workspace has the working copies of the keys that one attempt of a script or transaction has used. It loads a key at its first use, and
// stores nothing: see atomic.go.
type workspace struct {
	now time.Time // now is the same for all keys, so that none expires halfway.
	// bytesMax bounds the keys, writes and replies that the workspace keeps.
	bytesMax int
	// closed means that the workspace has one key, supplied by a writer, and must not load another.
	closed bool
	// attempt loads the keys. It is nil if the workspace is closed.
	attempt *attempt
	// clock is that of the running script, or nil. It must be paused during each wait for other nodes.
	clock *lua.Clock

	keys      []*workingKey // keys has at most atomicKeysMax keys, in the order of their first use.
	byName    map[name]*workingKey
	sizeBytes int   // sizeBytes counts the names of the keys, the written arguments and the kept replies.
	err       error // err says why the attempt cannot go on.

	loadsLeft  int           // loadsLeft is how many more loads the run may wait for before it becomes a dry run; see atomic_load.go.
	wanted     []*workingKey // wanted has the keys that a dry run has lacked, wholly or in part.
	loadedLast *workingKey   // loadedLast is the key that was loaded after all others, or nil.
}

// workingKey is a key in a workspace.
type workingKey struct {
	found
	value  *datatype.Value
	access datatype.Access // access combines what all commands do to the key.
	// needsAll means that a command has needed all fields.
	needsAll bool
	// allowedBy is the clock of the last script whose limits were raised for the size of the key, of which allowedFor was loaded then.
	allowedBy  *lua.Clock
	allowedFor *replica.Session

	loaded      *loadedKey // loaded is nil if a dry run takes the key for missing.
	wantsValues bool       // wantsValues means that a dry run has needed the values.
}

// atomicKeysMax bounds the keys of one script, and those that a transaction changes atomically.
const atomicKeysMax = 250_000

// errOtherKey ends an attempt in a closed workspace.
var errOtherKey = errors.New("redis: the script needs a second key")

// tooBig is the error of an attempt that has exceeded a workspace limit.
type tooBig struct{ reply protocol.Error }

func (e tooBig) Error() string { return e.reply.Error() }

func (e tooBig) Unwrap() error { return e.reply }

// onCopy runs body in a closed workspace, which has only a copy of one key. If body succeeds, the copy replaces v, and onCopy returns what
// the commands have done to it.
func (s *keySpace) onCopy(n name, v *datatype.Value, body func(w *workspace) error) (datatype.Access, error) {
	k := &workingKey{found: found{name: n}, value: v.Clone()}
	if err := body(&workspace{bytesMax: s.bytesMax, closed: true, keys: []*workingKey{k}}); err != nil {
		return 0, err
	}
	s.large.note(k)
	*v = *k.value
	return k.access, nil
}

// isLarge reports whether scripts and transactions had better load a key in parts.
func (s *keySpace) isLarge(n name) bool { return s.large.has(n) }

// hasDeleted reports whether a command has deleted a key.
func (w *workspace) hasDeleted(n name) bool {
	k := w.byName[n]
	return k != nil && k.value.Removed && !k.value.Exists()
}

// do applies a step to the working copy of a key.
func (w *workspace) do(ctx context.Context, n name, st *step) error {
	if w.err == nil {
		w.err = w.clock.Check() // One command may have thousands of steps.
	}
	k, err := w.key(ctx, n, st)
	if err != nil {
		return err
	}
	if w.clock != nil && (!st.partial || st.query != nil) {
		k.allow(w.clock)
	}
	st.apply(k.value)
	k.access |= st.access
	k.needsAll = k.needsAll || !st.partial
	return nil
}

// allow raises the limits of a script for as much of the key as has been loaded.
func (k *workingKey) allow(clock *lua.Clock) {
	if k.allowedBy != clock {
		k.allowedBy, k.allowedFor = clock, nil
	}
	if stored := k.value.Stored; stored != k.allowedFor {
		clock.AllowFor(max(liveBytes(stored)-liveBytes(k.allowedFor), 0))
		k.allowedFor = stored
	}
}

// key returns the working copy of a key, with what a step needs of it.
func (w *workspace) key(ctx context.Context, n name, st *step) (*workingKey, error) {
	k := w.byName[n]
	switch {
	case w.err != nil, k != nil:
	case w.closed && w.keys[0].name == n:
		return w.keys[0], nil
	case w.closed:
		w.err = errOtherKey
	case len(w.keys) == atomicKeysMax:
		w.err = tooBig{protocol.Error(fmt.Sprintf("ERR too many keys: the limit is %d in one script or watched transaction; nothing was changed", atomicKeysMax))}
	default:
		k = w.add(ctx, n, st)
	}
	if w.err == nil && !k.value.Cleared && !k.wantsValues {
		w.addMissing(ctx, k, st)
	}
	return k, w.err
}

// add makes the working copy of a key.
func (w *workspace) add(ctx context.Context, n name, st *step) *workingKey {
	k := &workingKey{found: found{name: n}, loaded: w.attempt.loaded[n]}
	if k.loaded == nil && w.load(ctx, k, st) {
		w.loadedLast = k
	}
	if k.loaded != nil {
		k.found = k.loaded.found
	}
	k.value = w.attempt.space.valueOf(&k.found, w.now)
	w.keys, w.byName[n] = append(w.keys, k), k
	if w.attempt.isLong() { // Requests in the queues would time out, although they may need none of these keys.
		w.attempt.leaveQueues()
	}
	w.grow(len(n.key))
	return k
}

// addMissing gives a working copy what a step needs of it, if it was loaded without that.
func (w *workspace) addMissing(ctx context.Context, k *workingKey, st *step) {
	switch {
	case k.loaded == nil:
		k.wantsValues = st.needsValues()
	case !k.loaded.lacks(st):
	case w.load(ctx, k, st):
		w.refresh(k)
	default:
		k.wantsValues = true
	}
}

// refresh puts what has been loaded of a key under the edits of its working copy.
func (w *workspace) refresh(k *workingKey) {
	k.found = k.loaded.found
	k.value.Extend(k.found.Part)
}

// load sets or completes k.loaded, and reports whether it has. A dry run only notes the key.
func (w *workspace) load(ctx context.Context, k *workingKey, st *step) bool {
	if w.loadsLeft == 0 {
		w.wanted = append(w.wanted, k)
		return false
	}
	w.loadsLeft--
	w.clock.Pause()
	defer w.clock.Resume()
	k.loaded, w.err = w.attempt.fetch(ctx, k.name, k.loaded, w.attempt.selectionFor(k.name, k.loaded, st))
	if k.loaded.Omitted > 0 {
		k.loaded.parts = append(k.loaded.parts, &step{partial: true, fields: st.fields, query: st.query})
	}
	return w.err == nil
}

// grow counts memory that the attempt keeps.
func (w *workspace) grow(sizeBytes int) {
	if w.sizeBytes += sizeBytes; w.err == nil {
		w.err = w.checkRoom(0)
	}
}

// checkRoom returns an error if the attempt has no room for sizeBytes more.
func (w *workspace) checkRoom(sizeBytes int) error {
	a, bytesMax := w.attempt, w.bytesMax
	if sizeBytes += w.sizeBytes; a != nil {
		sizeBytes += a.loadedBytes
	}
	switch {
	case sizeBytes > bytesMax:
		const text = "ERR too much data: the limit is %d bytes of keys, writes and replies in one script or watched transaction; nothing was changed"
		return tooBig{protocol.Error(fmt.Sprintf(text, bytesMax))}
	case a == nil:
		return nil
	}
	return a.memory.cover(sizeBytes + len(w.keys)*workingKeyBytes + len(a.loaded)*loadedKeyBytes)
}
