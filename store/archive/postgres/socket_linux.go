package postgres

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// withUserTimeout limits how long sent data may stay unacknowledged.
func withUserTimeout(millis int) func(_, _ string, socket syscall.RawConn) error {
	return func(_, _ string, socket syscall.RawConn) error {
		return socket.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, millis) // A Unix socket has no such option.
		})
	}
}
