package storage

import (
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"

	"github.com/sessnode/sessnode/store"
)

// ReadingBack returns a disk on which syncing a new file also reads it back, and fails if it differs from what was written.
func ReadingBack(disk store.Backend) store.Backend { return readBackDisk{disk} }

type readBackDisk struct{ store.Backend }

// Unwrap returns the disk; see store.Backend.
func (d readBackDisk) Unwrap() store.Backend { return d.Backend }

// Create implements store.Backend.
func (d readBackDisk) Create(number uint32) (store.File, error) {
	f, err := d.Backend.Create(number)
	if err != nil {
		return nil, err
	}
	return &readBackFile{File: f, number: number, written: crc32.NewIEEE()}, nil
}

type readBackFile struct {
	store.File
	number  uint32
	written hash.Hash32
}

// Write implements store.File.
func (f *readBackFile) Write(b []byte) (int, error) {
	n, err := f.File.Write(b)
	f.written.Write(b[:n])
	return n, err
}

// Sync implements store.File.
func (f *readBackFile) Sync() error {
	if err := f.File.Sync(); err != nil {
		return err
	}
	size, sizeErr := f.Size()
	read := crc32.NewIEEE()
	_, readErr := io.Copy(read, io.NewSectionReader(f, 0, size))
	if err := errors.Join(sizeErr, readErr); err != nil {
		return err
	}
	if read.Sum32() != f.written.Sum32() {
		return fmt.Errorf("file %d differs from what was written: check the disk, or use another", f.number)
	}
	return nil
}
