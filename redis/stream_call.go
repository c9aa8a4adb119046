package redis

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/internal/events/consumer"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// eventStore keeps the sessions and their events.
type eventStore interface {
	sessions.Store
	consumer.Store
}

// eventStream is the stream of session events, as one server offers it. It is safe for concurrent use.
type eventStream struct {
	store eventStore
	now   func() time.Time
	log   *slog.Logger

	recordIDs    recordIDs
	blockedReads atomic.Int64 // blockedReads counts the XREADGROUP commands that wait for events.
}

// newEventStream returns the stream of a store. now returns the cluster's time.
func newEventStream(store eventStore, now func() time.Time, log *slog.Logger) *eventStream {
	return &eventStream{store: store, now: now, log: log}
}

// blocked returns the number of reads that wait for events.
func (s *eventStream) blocked() int64 { return s.blockedReads.Load() }

// streamCommand is a command on the stream.
type streamCommand struct {
	name string
	// arity is the number of words including the name, as in Redis's COMMAND. A negative value is a minimum.
	arity int
	// run writes the reply to r, or returns an error to reply with.
	run func(ctx context.Context, r *streamCall) error
}

// streamCall is one run of a command.
type streamCall struct {
	stream        *eventStream
	client        streamClient
	App           string
	Args          [][]byte // Args has the words after the command's name.
	Reply         *protocol.Reply
	inTransaction bool
}

// streamClient is what a command needs of its client.
type streamClient interface {
	// Flush sends the reply so far, if that is large.
	Flush() error
	// KeepsWaiting pauses, and reports whether the client still waits for the reply.
	KeepsWaiting(pause time.Duration) bool
	// NoteRefusal tells the operator that the command was refused, and what helps.
	NoteRefusal(remedy string)
}
