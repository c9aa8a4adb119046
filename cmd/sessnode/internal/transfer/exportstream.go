package transfer

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/wire"
)

// exportStream is an export to standard output. That cannot be read back, so a goroutine reads a copy of what is written.
type exportStream struct {
	io.Writer
	file *os.File // file is standard output if that is a regular file, and otherwise nil.
	copy *io.PipeWriter

	read    chan struct{} // read is closed when the goroutine has set keys and readErr.
	keys    keySet
	readErr error
}

// newExportStream refuses a standard output in which the export would be mixed with other data.
func newExportStream(ctx context.Context, std *display.Streams, key wire.Key) (exportOutput, error) {
	if display.IsTerminal(std.Out) {
		return nil, exit.Usagef("- would write binary data to the terminal: name a file, or pipe the output to 'sessnode import -'")
	}
	s := &exportStream{read: make(chan struct{})}
	out := display.FileOf(std.Out)
	if info, err := out.Stat(); err == nil {
		messages, _ := display.FileOf(std.Err).Stat() // After an error it is nil, which is the same as no file.
		switch {
		case info.Mode()&fs.ModeDevice == 0 && os.SameFile(info, messages):
			return nil, exit.Usagef("standard error goes to the same place as the export, and would make it unreadable: leave out 2>&1")
		case info.Mode().IsRegular() && info.Size() > 0:
			return nil, exit.Usagef("standard output is a file that is not empty, so the export would be unreadable: name the file in place of -")
		case info.Mode().IsRegular():
			s.file = out
		}
	}
	var copied *io.PipeReader
	copied, s.copy = io.Pipe()
	s.Writer = io.MultiWriter(s.copy, std.Out)
	go func() { // It ends when keep or discard closes the pipe.
		defer close(s.read)
		s.keys, s.readErr = readKeys(ctx, copied, key)
		copied.CloseWithError(s.readErr)
	}()
	return s, nil
}

func (s *exportStream) markPartial() string { return "the export" }

func (s *exportStream) keep(_ context.Context, records int) error {
	s.discard()
	err := s.readErr
	if err == nil {
		err = s.keys.checkCount(records)
	}
	if err != nil {
		return fmt.Errorf("do not use the output: %w", err)
	}
	if s.file == nil {
		return nil
	}
	return s.file.Sync() // Some file systems report a full disk only now.
}

func (s *exportStream) discard() {
	_ = s.copy.Close() // Closing a pipe never fails.
	<-s.read
}
