//go:build !linux

package quicktcp

import "net"

// Wrap returns the socket itself.
func Wrap(socket net.Conn) net.Conn { return socket }
