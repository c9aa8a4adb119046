package display

import (
	"cmp"
	"io"
	"os"
	"sync/atomic"

	"golang.org/x/term"
)

// Streams has the streams that a command reads and writes.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer // results; messages and progress
	Self     string    // as typed by the user, for hints
}

// ProgramName returns the name of this program for hints.
func (std *Streams) ProgramName() string { return cmp.Or(std.Self, "sessnode") }

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	f := FileOf(w)
	return f != nil && term.IsTerminal(int(f.Fd()))
}

// FileOf returns the file that w writes to, or nil.
func FileOf(w io.Writer) *os.File {
	if checked, ok := w.(*CheckedWriter); ok {
		w = checked.To
	}
	f, _ := w.(*os.File)
	return f
}

// CheckedWriter remembers the first write that has failed, so that a command need not check each line that it prints.
type CheckedWriter struct {
	To     io.Writer
	failed atomic.Pointer[error]
}

// Write implements io.Writer.
func (w *CheckedWriter) Write(b []byte) (int, error) {
	n, err := w.To.Write(b)
	if err != nil {
		w.failed.CompareAndSwap(nil, &err)
	}
	return n, err
}

// Err returns the error of the first write that has failed, or nil.
func (w *CheckedWriter) Err() error {
	if err := w.failed.Load(); err != nil {
		return *err
	}
	return nil
}
