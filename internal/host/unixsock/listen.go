package unixsock

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"syscall"
	"time"
)

// Prefix marks the path of a socket where an address is expected.
const Prefix = "unix:"

// Errors of Listen, in addition to those of the system.
var (
	ErrPath  = errors.New("no path for a socket")
	ErrTaken = errors.New("address is taken")
)

// pathBytesMax is the size of sun_path without the final zero.
const pathBytesMax = len(syscall.RawSockaddrUnix{}.Path) - 1

// Check returns ErrPath unless a socket file can have the path.
func Check(path string) error {
	switch {
	case path == "":
		return fmt.Errorf("%w: write %s/path", ErrPath, Prefix)
	case strings.HasPrefix(path, "@") || strings.ContainsRune(path, 0):
		return fmt.Errorf("%w: %q is an abstract socket, which every user can open: write %s/path", ErrPath, path, Prefix)
	case len(path) > pathBytesMax:
		return fmt.Errorf("%w: %d bytes, the system allows %d: choose a shorter one", ErrPath, len(path), pathBytesMax)
	}
	return nil
}

// Listen opens a socket with the given permissions. Closing the listener removes the file.
func Listen(path string, mode fs.FileMode) (net.Listener, error) {
	if err := Check(path); err != nil {
		return nil, err
	}
	listen := func() (net.Listener, error) {
		return (&net.ListenConfig{Control: startPrivate}).Listen(context.Background(), "unix", path)
	}
	l, err := listen()
	if errors.Is(err, syscall.EADDRINUSE) {
		if err := removeStale(path); err != nil {
			return nil, err
		}
		l, err = listen()
	}
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, mode); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// removeStale removes a socket without a listener, which a killed process has left behind. Any other file is ErrTaken.
func removeStale(path string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	if info.Mode()&fs.ModeSocket == 0 {
		return fmt.Errorf("%s%s: %w by a file that is not a socket", Prefix, path, ErrTaken)
	}
	conn, err := net.DialTimeout("unix", path, time.Second)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return os.Remove(path)
	}
	if err == nil {
		_ = conn.Close() // nothing was written
	}
	return fmt.Errorf("%s%s: %w by another process", Prefix, path, ErrTaken)
}
