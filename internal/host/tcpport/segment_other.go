//go:build !linux

package tcpport

import "syscall"

// limitSegments does nothing on this system.
func limitSegments(_, _ string, _ syscall.RawConn) error { return nil }
