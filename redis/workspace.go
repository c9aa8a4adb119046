package redis

import (
	"context"

	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// txSpace has the working copies of one run of a script or transaction, and the messages that it has published.
type txSpace struct {
	*workspace
	messages outbox
}

// atomically runs body, as often as necessary, stores what its last run has changed, and then publishes its messages. known has the keys that
// body is expected to use. An error of body is returned, and nothing is changed.
func (r *request) atomically(ctx context.Context, known []name, body func(w *txSpace) error) error {
	var last *txSpace
	t := atomicWork{by: &r.caller, known: known}
	t.body = func(w *workspace) error {
		last = &txSpace{workspace: w}
		return body(last)
	}
	t.committed = func(hasChanged bool) error { return last.messages.publish(ctx, r, hasChanged) }
	if r.command.isScript {
		t.asScript = r.whileScriptWaits
	}
	return r.conn.server.keys.atomically(ctx, &t)
}

// run runs a command on the working copies, and leaves its reply in q. An error ends the attempt.
func (w *txSpace) run(ctx context.Context, q *request) error {
	q.space, q.Reply.Buf, q.GotValue = w, q.Reply.Buf[:0], false
	defer func() { q.space = nil }()
	if q.command.access&datatype.Writes != 0 {
		w.grow(q.size)
	}
	if w.err != nil {
		return w.err
	}
	if err := q.execute(ctx); err != nil && w.err == nil {
		q.Reply.Buf = q.Reply.Buf[:0]
		q.Reply.Fail(protocol.ErrorText(err))
	}
	return w.err
}

// hasDeleted reports whether the command runs in a workspace in which a key has been deleted.
func (r *request) hasDeleted(key string) bool {
	return r.space != nil && r.space.hasDeleted(name{r.app, r.database, key})
}

// grow counts what a command adds to a key beyond its arguments, if it runs in a workspace.
func (r *request) grow(sizeBytes int) {
	if r.space != nil && sizeBytes > 0 {
		r.space.grow(sizeBytes)
	}
}
