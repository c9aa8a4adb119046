package kernel

import (
	"os"
	"sync"

	"github.com/cespare/xxhash/v2"
)

// ID returns a number that all processes under one running kernel share, or zero if the system does not tell. Linux chooses boot_id at
// random when it starts, and no namespace changes it; see random(4).
var ID = sync.OnceValue(func() uint64 {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return 0
	}
	return xxhash.Sum64(id)
})
