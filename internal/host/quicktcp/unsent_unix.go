//go:build linux || darwin

package quicktcp

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// LimitUnsent makes writes wait while the kernel holds more than the given number of bytes that it has not sent yet. Otherwise it
// takes megabytes, and urgent data waits behind them on a slow link.
func LimitUnsent(socket net.Conn, bytes int) {
	s, ok := socket.(syscall.Conn)
	if !ok {
		return
	}
	if raw, err := s.SyscallConn(); err == nil {
		// The socket works without the option.
		_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) })
	}
}
