package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/internal/lua"
)

// A script or transaction may be repeated after a conflict, or stopped at a limit, and no client may see its partial result. So its
// commands run on private copies of the keys.

// workspace has the working copies of the keys that one attempt of a script or transaction has used. It loads a key at its first use, and
// stores nothing: see atomic.go.
type workspace struct {
	by  *request
	now time.Time // now is the same for all keys, so that none expires halfway.
	// closed means that the workspace has one key, supplied by a writer, and must not load another.
	closed bool
	// clock is that of the running script, or nil. It must be paused during each wait for other nodes.
	clock *lua.Clock

	keys      []*workingKey // keys has at most atomicKeysMax keys, in the order of their first use.
	byName    map[name]*workingKey
	messages  []message // messages are published after the commit. There are at most atomicMessagesMax.
	sizeBytes int       // sizeBytes counts the loaded keys, the written arguments and the kept replies.
	err       error     // err says why the attempt cannot go on.
}

// workingKey is a key in a workspace.
type workingKey struct {
	found
	value  *value
	access access // access combines what all commands do to the key.
}

// atomicKeysMax bounds the keys of one script, and those that a transaction changes atomically.
const atomicKeysMax = 1024

// errOtherKey ends an attempt in a closed workspace.
var errOtherKey = errors.New("redis: the script needs a second key")

// tooBig is the error of an attempt that has exceeded a workspace limit.
type tooBig struct{ replyError }

func (e tooBig) Unwrap() error { return e.replyError }

// run runs a command on the working copies, and leaves its reply in q. An error ends the attempt.
func (w *workspace) run(ctx context.Context, q *request) error {
	q.space, q.reply.buf, q.gotValue = w, q.reply.buf[:0], false
	defer func() { q.space = nil }()
	if q.command.access&writes != 0 {
		w.grow(q.size)
	}
	if w.err != nil {
		return w.err
	}
	if err := q.execute(ctx); err != nil && w.err == nil {
		q.reply.buf = q.reply.buf[:0]
		q.reply.fail(errorText(err))
	}
	return w.err
}

// do applies a step to the working copy of a key.
func (w *workspace) do(ctx context.Context, n name, st *step) error {
	if w.err == nil {
		w.err = w.clock.Check() // One command may have thousands of steps.
	}
	k, err := w.key(ctx, n, allAttrsFor(st))
	if err != nil {
		return err
	}
	st.apply(k.value)
	k.access |= st.access
	return nil
}

// key returns the working copy of a key. only is namesOnly, or nil if the values are needed.
func (w *workspace) key(ctx context.Context, n name, only *selection) (*workingKey, error) {
	switch k := w.byName[n]; {
	case w.err != nil:
		return nil, w.err
	case k != nil && only == nil && k.lacksValues && !k.value.cleared:
		w.loadValues(ctx, k)
	case k != nil:
		return k, nil
	case w.closed && w.keys[0].name == n:
		return w.keys[0], nil
	case w.closed:
		w.err = errOtherKey
	case len(w.keys) == atomicKeysMax:
		w.err = tooBig{replyError(fmt.Sprintf("ERR too many keys: the limit is %d in one script or watched transaction; nothing was changed", atomicKeysMax))}
	default:
		w.load(ctx, n, only)
	}
	return w.byName[n], w.err
}

func (w *workspace) load(ctx context.Context, n name, only *selection) {
	w.clock.Pause()
	defer w.clock.Resume()
	s := w.by.conn.server
	f, err := s.findSettled(ctx, n, only)
	if w.err = err; err != nil {
		return
	}
	k := &workingKey{found: f, value: s.valueOf(&f, w.now)}
	w.keys, w.byName[n] = append(w.keys, k), k
	if f.session != nil {
		_, sizeBytes := f.session.Live()
		w.grow(sizeBytes)
	}
}

// loadValues adds the values to a key that was loaded without them. If the key has changed since, the attempt starts over.
func (w *workspace) loadValues(ctx context.Context, k *workingKey) {
	w.clock.Pause()
	defer w.clock.Resume()
	s := w.by.conn.server
	f, err := s.find(ctx, k.name, nil)
	if w.err = err; err != nil {
		return
	}
	if f.version() != k.version() {
		w.err = errAgain
		return
	}
	_, beforeBytes := k.session.Live()
	_, sizeBytes := f.session.Live()
	w.grow(sizeBytes - beforeBytes)
	k.found, k.value.stored, k.value.text, k.value.omittedBytes = f, f.session, s.valueOf(&f, w.now).text, 0
}

// bytesMax returns the limit of sizeBytes.
func (w *workspace) bytesMax() int { return 4 * w.by.conn.server.conf.CommandBytesMax }

// grow counts memory that the attempt keeps.
func (w *workspace) grow(sizeBytes int) {
	if w.sizeBytes += sizeBytes; w.err == nil {
		w.err = w.checkRoom(0)
	}
}

// grow counts what a command adds to a key beyond its arguments, if it runs in a workspace.
func (r *request) grow(sizeBytes int) {
	if r.space != nil && sizeBytes > 0 {
		r.space.grow(sizeBytes)
	}
}

// checkRoom returns an error if the attempt has no room for sizeBytes more.
func (w *workspace) checkRoom(sizeBytes int) error {
	if w.sizeBytes+sizeBytes <= w.bytesMax() {
		return nil
	}
	const text = "ERR too much data: the limit is %d bytes of keys, writes and replies in one script or watched transaction; nothing was changed"
	return tooBig{replyError(fmt.Sprintf(text, w.bytesMax()))}
}
