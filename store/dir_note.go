package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sessnode/sessnode/internal/host/durable"
)

// noteName is a file in which package archive records the disk's part in takeovers. It lies beside the log, so that emptying the directory
// removes both.
const noteName = "sessnode.site"

// ReadNote returns the content of the note, or nil if there is none.
func (d *dir) ReadNote() ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(d.path, noteName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// WriteNote replaces the note. A crash leaves the old content or the new one.
func (d *dir) WriteNote(text []byte) error {
	return durable.ReplaceFile(filepath.Join(d.path, noteName), text)
}
