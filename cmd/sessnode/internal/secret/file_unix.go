//go:build unix

package secret

import (
	"errors"
	"io/fs"
	"syscall"
)

func ownerOf(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// isReadable does not open the file, which may be a pipe.
func isReadable(name string) bool {
	const read = 4 // R_OK
	return !errors.Is(syscall.Access(name, read), fs.ErrPermission)
}
