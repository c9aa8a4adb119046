package node

import (
	"runtime/debug"
	"sync"
)

const modulePath = "github.com/sessnode/sessnode"

// Version returns the sessnode version that the running program was built with, as recorded by the go command: a tag, a commit, or
// "(devel)" if unknown. Status, metrics and other members report the same value.
func Version() string { return version() }

// version reads the build information once. Parsing it is slow, and gossip needs the version for every message about a member.
var version = sync.OnceValue(func() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "(devel)"
	}
	found := info.Main
	for _, m := range info.Deps {
		if m.Path == modulePath {
			found = *m
		}
	}
	if found.Path != modulePath || found.Version == "" {
		return "(devel)"
	}
	return found.Version
})
