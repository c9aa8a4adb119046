package display

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/sessnode/sessnode/internal/background"
)

// Terminal escape sequences.
const (
	upperLeft = "\x1b[H"
	wipeLine  = "\x1b[K\n"
	wipeBelow = "\x1b[J"
)

// Watch calls show every second until ctx is done, and prints the output: in place on a terminal, otherwise one block after
// another. An error at the first call ends it, since waiting is unlikely to fix that. Later errors are printed and retried.
func (std *Streams) Watch(ctx context.Context, show func(context.Context, io.Writer) error) error {
	first := true
	for range background.NowAndEvery(ctx, time.Second) {
		var text bytes.Buffer
		done := std.Waiting("waiting for an answer")
		err := show(ctx, &text)
		done()
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && first:
			return err
		case err != nil:
			text.Reset()
			fmt.Fprintf(&text, "no answer: %s; retrying\n", ErrorLine(err))
		}
		if err := std.block(text.Bytes(), first); err != nil {
			return err
		}
		first = false
	}
	return ctx.Err()
}

// block prints one output of show, with the time.
func (std *Streams) block(text []byte, first bool) error {
	now := time.Now().Format(time.DateTime)
	if !IsTerminal(std.Out) {
		_, err := fmt.Fprintf(std.Out, "== %s\n%s\n", now, text)
		return err
	}
	if first {
		_, _ = io.WriteString(std.Out, upperLeft+wipeBelow) // an error repeats below
	}
	lines := bytes.ReplaceAll(text, []byte("\n"), []byte(wipeLine))
	_, err := fmt.Fprintf(std.Out, "%severy second, Ctrl-C to quit; %s%s%s%s", upperLeft, now, wipeLine, lines, wipeBelow)
	return err
}
