package transfer

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/internal/host/durable"
)

// exportFile is the output of an export. It has a temporary name until it is complete, so that a failed export does not replace an
// earlier one.
type exportFile struct {
	to       io.Writer
	temp     *os.File // nil: there is nothing to rename
	name     string
	written  int
	messages io.Writer // for the summary
}

// newExportFile opens a file that only its owner can read, or standard output for "-".
func newExportFile(std *display.Streams, name string) (*exportFile, error) {
	if name == "-" {
		if display.IsTerminal(std.Out) {
			return nil, exit.Usagef("- would write binary data to the terminal: name a file, or pipe the output to 'sessnode import -'")
		}
		return &exportFile{to: std.Out, messages: std.Err}, nil
	}
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, exit.Configf("%s is not a regular file: name one, or - for standard output", name)
	}
	temp, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*.part")
	if err != nil {
		return nil, exit.AsConfig(err)
	}
	return &exportFile{to: temp, temp: temp, name: name, messages: std.Out}, nil
}

// Write implements io.Writer.
func (f *exportFile) Write(b []byte) (int, error) {
	n, err := f.to.Write(b)
	f.written += n
	return n, err
}

// markPartial changes the final name, so that an export which may lack sessions does not replace a complete one. It returns what to call
// the export in a message.
func (f *exportFile) markPartial() string {
	if f.temp == nil {
		return "the export"
	}
	f.name += ".partial"
	return f.name
}

// keep syncs the file and renames it to its final name.
func (f *exportFile) keep() error {
	if f.temp == nil {
		return nil
	}
	if err := errors.Join(f.temp.Sync(), f.temp.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.temp.Name(), f.name); err != nil {
		return err
	}
	f.temp = nil
	if err := durable.SyncDir(filepath.Dir(f.name)); !errors.Is(err, os.ErrPermission) { // a drop box cannot be opened for syncing
		return err
	}
	return nil
}

// discard removes the temporary file unless keep has succeeded.
func (f *exportFile) discard() {
	if f.temp != nil {
		_ = f.temp.Close()
		_ = os.Remove(f.temp.Name())
	}
}
