package redis

import (
	"context"
	"time"
)

// eventCommands returns the commands of package stream.
func eventCommands() (all []command) {
	for _, c := range streamCommands {
		all = append(all, command{name: c.name, arity: c.arity, run: func(ctx context.Context, r *request) error {
			return c.run(ctx, &streamCall{
				stream: r.conn.server.events, client: eventReader{r}, App: r.App, Args: r.Args, Reply: &r.Reply, inTransaction: r.inside != nil,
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
