//go:build unix

package openfiles

import "syscall"

// limit returns the soft limit, which Go raises to the hard one when the process starts.
func limit() int {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		return unlimited
	}
	return int(min(uint64(l.Cur), unlimited))
}
