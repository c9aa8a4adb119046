package redis

import (
	"context"

	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/keyspace"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// workspace has the working copies of one run of a script or transaction, and the messages that it has published.
type workspace struct {
	*keyspace.Workspace
	messages outbox
}

// atomically runs body, as often as necessary, stores what its last run has changed, and then publishes its messages. known has the keys that
// body is expected to use. An error of body is returned, and nothing is changed.
func (r *request) atomically(ctx context.Context, known []keyspace.Name, body func(w *workspace) error) error {
	var last *workspace
	t := keyspace.Transaction{By: &r.Caller, Known: known}
	t.Body = func(w *keyspace.Workspace) error {
		last = &workspace{Workspace: w}
		return body(last)
	}
	t.Committed = func(hasChanged bool) error { return last.messages.publish(ctx, r, hasChanged) }
	if r.command.isScript {
		t.AsScript = r.whileScriptWaits
	}
	return r.conn.server.keys.Atomically(ctx, &t)
}

// run runs a command on the working copies, and leaves its reply in q. An error ends the attempt.
func (w *workspace) run(ctx context.Context, q *request) error {
	q.space, q.Reply.Buf, q.GotValue = w, q.Reply.Buf[:0], false
	defer func() { q.space = nil }()
	if q.command.access&datatype.Writes != 0 {
		w.Grow(q.size)
	}
	if w.Err != nil {
		return w.Err
	}
	if err := q.execute(ctx); err != nil && w.Err == nil {
		q.Reply.Buf = q.Reply.Buf[:0]
		q.Reply.Fail(protocol.ErrorText(err))
	}
	return w.Err
}

// hasDeleted reports whether the command runs in a workspace in which a key has been deleted.
func (r *request) hasDeleted(key string) bool {
	return r.space != nil && r.space.HasDeleted(keyspace.Name{App: r.App, Database: r.database, Key: key})
}

// grow counts what a command adds to a key beyond its arguments, if it runs in a workspace.
func (r *request) grow(sizeBytes int) {
	if r.space != nil && sizeBytes > 0 {
		r.space.Grow(sizeBytes)
	}
}
