package redis

import (
	"io"
	"log/slog"
	"testing"

	"github.com/sessnode/sessnode/client/clienttest"
)

// endless is a client that sends the same command again and again, and takes the replies.
type endless struct {
	textConn
	command []byte
	left    int
}

func (c *endless) Read(p []byte) (int, error) {
	c.left--
	if c.left < 0 {
		return 0, io.EOF
	}
	return copy(p, c.command), nil
}

func (c *endless) Write(p []byte) (int, error) { return len(p), nil }

// BenchmarkCommands is what a command costs beside the system calls of its connection.
func BenchmarkCommands(b *testing.B) {
	for _, words := range [][]string{{"PING"}, {"GET", "sess:0123456789"}, {"SET", "sess:0123456789", "value", "EX", "1000"}} {
		b.Run(words[0], func(b *testing.B) {
			b.ReportAllocs()
			var args [][]byte
			for _, w := range words {
				args = append(args, []byte(w))
			}
			server := New(Config{Store: clienttest.NewStore(), Log: slog.New(slog.DiscardHandler)})
			server.serve(b.Context(), b.Context(), &endless{command: []byte(written(args)), left: b.N})
		})
	}
}
