package main

import (
	"bytes"
	"context"
	"io"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
)

// run runs a command line in this process.
func run(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out bytes.Buffer
	var errOut lockedBuffer
	std := &display.Streams{In: strings.NewReader(""), Out: &out, Err: &errOut}
	code = runCommand(t.Context(), std, args)
	return code, out.String(), errOut.String()
}

// lockedBuffer stands in for standard error, to which a command that waits writes from another goroutine.
type lockedBuffer struct {
	mu   sync.Mutex // guards text
	text strings.Builder
}

func (b *lockedBuffer) Write(text []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(text)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// A command that reads standard input ends at the first signal.
func TestInterruptWhileReadingInput(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	silent, end := io.Pipe()
	defer end.Close()
	std := &display.Streams{In: silent, Out: io.Discard, Err: io.Discard}
	if code := runCommand(ctx, std, []string{"get", "-"}); code != exit.Interrupted {
		t.Errorf("exit code %d", code)
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestLostOutputIsAFailure(t *testing.T) {
	for _, args := range [][]string{{"archive", "list", "-archive", "dir:" + t.TempDir()}, {"destroy", "-h"}, {"version"}} {
		var errOut lockedBuffer
		code := runCommand(t.Context(), &display.Streams{Out: fullDisk{}, Err: &errOut}, args)
		if code != exit.Failed || !strings.Contains(errOut.String(), syscall.ENOSPC.Error()) {
			t.Errorf("%q: exit code %d: %s", args, code, errOut.String())
		}
	}
}
