//go:build !linux

package secret

// isOnReadOnlyVolume is false: containers run on Linux.
func isOnReadOnlyVolume(string) bool { return false }
