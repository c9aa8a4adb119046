//go:build !linux

package unixsock

import "syscall"

// startPrivate does nothing: the umask decides the mode between bind and chmod.
func startPrivate(_, _ string, _ syscall.RawConn) error { return nil }
