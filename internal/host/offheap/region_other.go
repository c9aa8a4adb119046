//go:build !linux

package offheap

func mapRegion(int) []byte { return nil }

func discard([]byte) {}
