package redis

import (
	"context"
	"time"

	"github.com/sessnode/sessnode/redis/internal/stream"
)

// eventCommands returns the commands of package stream.
func eventCommands() (all []command) {
	for _, c := range stream.Commands {
		all = append(all, command{name: c.Name, arity: c.Arity, run: func(ctx context.Context, r *request) error {
			return c.Run(ctx, &stream.Call{
				Stream: r.conn.server.events, Client: eventReader{r}, App: r.App, Args: r.Args, Reply: &r.Reply, InTransaction: r.inside != nil,
			})
		}})
	}
	return all
}

// eventReader is the client of a command on the stream.
type eventReader struct{ *request }

// Flush implements stream.Client.
func (r eventReader) Flush() error { return r.stream() }

// KeepsWaiting implements stream.Client.
func (r eventReader) KeepsWaiting(pause time.Duration) bool { return r.conn.keepsWaiting(pause) }

// NoteRefusal implements stream.Client.
func (r eventReader) NoteRefusal(remedy string) {
	r.conn.server.refused(r.command.name, RefusedUnknown, remedy)
}
