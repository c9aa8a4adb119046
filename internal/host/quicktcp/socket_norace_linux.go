//go:build !race

package quicktcp

func beforeWrite() {}

func afterRead(uintptr) {}
