//go:build race

package quicktcp

import "syscall"

// The race detector takes what happens before syscall.Write for earlier than what follows syscall.Read. Both are called here with nothing to
// transfer, so that this holds for quickSocket too.

func beforeWrite() { _, _ = syscall.Write(-1, nil) }

func afterRead(fd uintptr) { _, _ = syscall.Read(int(fd), nil) }
