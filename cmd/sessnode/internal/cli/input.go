package cli

import (
	"bufio"
	"bytes"
	"context"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/internal/text/redact"
	"github.com/sessnode/sessnode/internal/text/usertext"
)

// SessionID returns the session id from the command line or, if that is "-", from the first line of standard input. Other
// users of the machine can read command lines.
func SessionID(ctx context.Context, std *display.Streams, args []string) (string, error) {
	switch {
	case len(args) == 0:
		return "", exit.Usagef("no session id given: name one, or - to read it from standard input")
	case len(args) > 1:
		return "", exit.Usagef("unexpected argument %q: name one session", redact.Tokens(args[1]))
	case args[0] != "-":
		return args[0], nil
	}
	line, hasMore := "", false
	defer std.WaitingForInput("waiting for a line on standard input")()
	err := OrInterrupted(ctx, func() (err error) {
		in := bufio.NewReader(usertext.NewReader(std.In))
		line, err = in.ReadString('\n')
		rest, _ := in.Peek(in.Buffered()) // only what has arrived, because the writer may keep its end open
		hasMore = len(bytes.TrimSpace(rest)) > 0
		return err
	})
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if hasMore {
		return "", exit.Usagef("standard input has several lines: name one session, and run the command once for each")
	}
	if id := strings.TrimSpace(line); id != "" {
		return id, nil
	}
	return "", exit.Usagef("no session id on standard input: %w", err)
}

// OrInterrupted runs a function that takes no context, such as reading a pipe, and returns early if ctx is done. The
// goroutine is abandoned then, because the process is about to exit; do must hold no resources.
func OrInterrupted(ctx context.Context, do func() error) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
