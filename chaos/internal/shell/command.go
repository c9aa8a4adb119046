package shell

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const (
	outputBytesMax  = 4 << 20
	excerptBytesMax = 120
	// outputDelay is how long a command's output may stay open after the command has ended.
	outputDelay = 2 * time.Second
)

// ErrHung means that a command was killed at its time limit.
var ErrHung = errors.New("it did not end")

// Run runs a command line, and returns its standard output. The error of a command that fails has the start of its standard error.
func Run(ctx context.Context, line string, env []string, limit time.Duration) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%w within %v", ErrHung, limit))
	defer cancel()
	var stdout, stderr output
	cmd := command(ctx, syscall.SIGKILL, env, line)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.WaitDelay = outputDelay
	err := startGroup(cmd)
	if err == nil {
		err = waitGroup(cmd)
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return "", context.Cause(ctx)
	case stdout.isCut:
		return "", fmt.Errorf("it printed more than %d MiB", outputBytesMax>>20)
	case errors.Is(err, exec.ErrWaitDelay):
		return "", errors.New("it left a process running in the background")
	case err != nil && len(stderr.kept) > 0:
		return "", fmt.Errorf("%w: %s", err, Excerpt(string(stderr.kept)))
	}
	return string(stdout.kept), err
}

// Excerpt quotes the start of a command's output on one line.
func Excerpt(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > excerptBytesMax {
		text = strings.ToValidUTF8(text[:excerptBytesMax], "") + "…"
	}
	return fmt.Sprintf("%q", text)
}

// command prepares a shell whose whole group gets a signal when ctx is done.
func command(ctx context.Context, signal syscall.Signal, env []string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c"}, args...)...)
	cmd.Env = env
	cmd.Cancel = func() error {
		signalGroup(cmd, signal)
		return nil
	}
	return cmd
}

// waitGroup waits for a command, and kills what it has left behind.
func waitGroup(cmd *exec.Cmd) error {
	defer signalGroup(cmd, syscall.SIGKILL)
	return cmd.Wait()
}

// output keeps the first outputBytesMax bytes that are written to it.
type output struct {
	kept  []byte
	isCut bool
}

// Write implements io.Writer.
func (o *output) Write(b []byte) (int, error) {
	room := outputBytesMax - len(o.kept)
	o.isCut = o.isCut || len(b) > room
	o.kept = append(o.kept, b[:min(room, len(b))]...)
	return len(b), nil
}
