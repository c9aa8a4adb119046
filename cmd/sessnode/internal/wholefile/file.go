package wholefile

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sessnode/sessnode/internal/host/durable"
)

// File is a file under a temporary name. The caller writes it, calls Finish and then Replace or Add, and always calls Discard.
type File struct{ temp *os.File }

// Create creates a temporary file beside the file with the given name.
func Create(name string, mode fs.FileMode) (*File, error) {
	temp, err := os.OpenFile(name+"."+rand.Text()[:10]+".part", os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return nil, err
	}
	return &File{temp}, nil
}

// Write implements io.Writer.
func (f *File) Write(b []byte) (int, error) { return f.temp.Write(b) }

// Finish syncs and closes the file, and then lets check read it back.
func (f *File) Finish(check func(io.Reader) error) error {
	if err := errors.Join(f.temp.Sync(), f.temp.Close()); err != nil {
		return err
	}
	written, err := os.Open(f.temp.Name())
	if err != nil {
		return err
	}
	defer written.Close() // It was only read.
	if err := check(written); err != nil {
		return fmt.Errorf("the new file cannot be read back, and is discarded: %w", err)
	}
	return nil
}

// Fill writes all contents of the file, and calls Finish to compare the file with them.
func (f *File) Fill(contents []byte) error {
	if _, err := f.Write(contents); err != nil {
		return err
	}
	return f.Finish(func(written io.Reader) error {
		got, err := io.ReadAll(written)
		if err == nil && !bytes.Equal(got, contents) {
			return errors.New("it differs from what was written")
		}
		return err
	})
}

// Replace gives the finished file its name, in place of any file that has it.
func (f *File) Replace(name string) error {
	if err := os.Rename(f.temp.Name(), name); err != nil {
		return err
	}
	return syncName(name)
}

// Add gives the finished file its name. If that is taken, the error is fs.ErrExist.
func (f *File) Add(name string) error { return Link(f.temp.Name(), name) }

// Discard removes the temporary name, and with it a file that has got no other.
func (f *File) Discard() {
	_ = f.temp.Close()           // Finish may have closed it.
	_ = os.Remove(f.temp.Name()) // Replace may have renamed it.
}

// Link gives a file a second name. If that is taken, the error is fs.ErrExist. On a file system without hard links, the file loses its
// first name.
func Link(name, second string) error {
	if err := os.Link(name, second); err == nil {
		return syncName(second)
	}
	if _, err := os.Lstat(second); err == nil {
		return &fs.PathError{Op: "create", Path: second, Err: fs.ErrExist}
	}
	if err := os.Rename(name, second); err != nil {
		return err
	}
	return syncName(second)
}

// syncName makes a new name survive a power cut, except in a directory that this user may write but not read.
func syncName(name string) error {
	if err := durable.SyncDir(filepath.Dir(name)); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}
