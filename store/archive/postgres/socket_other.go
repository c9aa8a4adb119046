//go:build !linux

package postgres

import "syscall"

// withUserTimeout has no effect on this system, as in psql.
func withUserTimeout(int) func(_, _ string, socket syscall.RawConn) error { return nil }
