//go:build !linux && !darwin

package quicktcp

import "net"

// LimitUnsent does nothing on this system.
func LimitUnsent(net.Conn, int) {}
