package unixsock

import "syscall"

// startPrivate keeps other users out between bind and chmod, whatever the umask: Linux gives the file the mode of the socket.
func startPrivate(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		_ = syscall.Fchmod(int(fd), 0o600) // if a sandbox refuses it, the umask decides, as on other systems
	})
}
