package redis

import (
	"cmp"
	"context"
	"time"

	"github.com/sessnode/sessnode/internal/session/collection"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// request is a command in flight.
type request struct {
	conn     *conn
	command  *command
	args     [][]byte // args has the words after the command's name.
	app      string
	database int
	reply    protocol.Reply
	size     int      // size is the number of bytes that the arguments take.
	inside   *request // inside is the EXEC that runs the command, or nil.
	gotValue bool     // gotValue means that the command is a write whose reply has the former value.
	streamed bool     // streamed means that a part of the reply has been sent.
	scratch  *scratch // scratch holds the reply of a command that ran directly.

	space          *workspace // space has the command's keys while it runs in a script or transaction.
	script         *script    // script is the script that the command runs.
	needsOtherKeys bool       // needsOtherKeys means that the script used a key other than its only declared one.
	scriptWrote    bool       // scriptWrote means that a run of the script on its only key has changed that.
	scriptErr      error      // scriptErr says why the script on its only key was stopped.

	// The connection's queue owns and guards the fields below.
	busyKey string
	next    *request // next is the following command on the same key.
	done    bool
}

// run runs the command and makes sure that it has a reply.
func (r *request) run(ctx context.Context) {
	started := time.Now()
	err := r.execute(ctx)
	r.finish(err, time.Since(started))
}

// execute writes the command's reply, or returns an error to reply with.
func (r *request) execute(ctx context.Context) error {
	switch c := r.command; {
	case c.atOnce != nil:
		c.atOnce(r.conn, r)
		return nil
	case c.atomic && r.space == nil:
		return r.atomically(ctx, nil, func(w *workspace) error { return w.run(ctx, r) })
	case c.run != nil:
		return c.run(ctx, r)
	case r.space == nil:
		return r.runOnKey(ctx)
	}
	return r.do(ctx, r.args[0], stepOf(r))
}

// do runs a step of the command on a key.
func (r *request) do(ctx context.Context, key []byte, st *step) error {
	if r.space != nil {
		return r.space.do(ctx, r.name(key), st)
	}
	return r.conn.server.do(ctx, r.name(key), st)
}

// finish counts a command, and replaces its reply if it has failed.
func (r *request) finish(err error, took time.Duration) {
	if err != nil {
		r.reply.Buf = r.reply.Buf[:0]
		r.reply.Fail(protocol.ErrorText(err))
		if r.streamed || protocol.IsClosed(err) { // an error cannot follow half a reply
			r.conn.hangUp()
		}
	}
	if cap(r.reply.Buf) > batchBytes { // The scratch will not be reused, and has a second copy of the value.
		r.scratch = nil
	}
	failed := err != nil || !r.streamed && r.reply.IsError()
	if r.conn.server.tallies[r.command.index].add(failed, took); failed {
		r.conn.server.noteError(r.command.name, string(r.reply.Buf[1:len(r.reply.Buf)-2]))
	}
}

// needsOf returns a step without apply, which says what some commands need of their common key.
func needsOf(group ...*request) step {
	st := step{by: group[0], partial: true, namesOnly: len(group) == 1 && group[0].command.namesOnly}
	for _, r := range group {
		if r.command.access&writes != 0 {
			st.by = r
		}
		st.access |= r.command.access
		st.partial = st.partial && st.addNeeds(r)
	}
	return st
}

// addNeeds adds the part of the key that a command needs to a step. It reports false if the step then needs the whole key.
func (st *step) addNeeds(r *request) (isPart bool) {
	switch c := r.command; {
	case c.fields != nil:
		st.fields = append(st.fields, c.fields(r.args)...)
		return true
	case c.query != nil:
		q := c.query(r.args)
		st.query, isPart = collection.Join(st.query, q)
		return isPart && q != nil
	}
	return false
}

// stepOf returns the step that runs some commands on their common key.
func stepOf(group ...*request) *step {
	st := new(needsOf(group...))
	access := st.access
	st.apply = func(v *value) {
		st.access, st.replyBytes = access, 0
		most := st.by.conn.server.conf.CommandBytesMax // the replies wait for the commit, and cannot be streamed
		if v.kind == typeSet || v.storedKind() == typeSortedSet {
			most = st.by.conn.server.setReplyBytesMax()
		}
		room := most
		for _, r := range group {
			r.reply.Buf, r.gotValue = r.reply.Buf[:0], false
			var err error
			if room < 0 && r.command.access&readsContent != 0 {
				err = protocol.ReplyExceeds(most)
			} else {
				err = r.command.onKey(r, v)
			}
			if err != nil {
				r.reply.Buf = nil
				r.reply.Fail(protocol.ErrorText(err))
			}
			st.replyBytes += r.resultBytes()
			if room -= len(r.reply.Buf); r.gotValue {
				st.access |= reads
			}
		}
	}
	return st
}

// stream sends the reply so far if it is large, so that memory does not grow with it. It is for commands that run alone on their connection.
func (r *request) stream() error {
	if w := r.space; w != nil { // the reply waits for the commit
		w.err = cmp.Or(w.err, w.checkRoom(len(r.reply.Buf)))
		return w.err
	}
	if len(r.reply.Buf) < batchBytes {
		return nil
	}
	var err error
	for _, part := range []*request{r.inside, r} {
		if part != nil {
			err = r.conn.out.stream(part.reply.Buf)
			part.reply.Buf, part.streamed = part.reply.Buf[:0], true
		}
	}
	return err
}

// name returns the name of the sessions of a key.
func (r *request) name(key []byte) name { return name{r.app, r.database, string(key)} }

func (r *request) names(keys [][]byte) []name {
	names := make([]name, len(keys))
	for i, key := range keys {
		names[i] = r.name(key)
	}
	return names
}

// onlyKey returns the key of a command that is one step on one key.
func (r *request) onlyKey() (key []byte, ok bool) {
	switch {
	case r.command.onKey == nil:
		return nil, false
	case r.command.key != nil:
		return r.command.key(r.args)
	}
	return r.args[0], true
}

func (r *request) replyTooLarge() protocol.Error {
	return protocol.ReplyExceeds(r.conn.server.conf.CommandBytesMax)
}
