//go:build !linux

package quicsock

import "syscall"

// senderOf returns the standard sender. macOS and the BSDs do not wait when the interface's queue is full, but fail with ENOBUFS.
func senderOf(c systemSocket) sender { return standardSender(c) }

// refusesOffload returns false, because quic-go uses segmentation offload on Linux only.
func refusesOffload(syscall.Errno, []byte) bool { return false }
