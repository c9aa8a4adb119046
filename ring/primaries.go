package ring

import (
	"encoding/binary"

	"github.com/buraksezer/consistent"
	"github.com/cespare/xxhash/v2"
)

// primaries returns the primary of each slot, as an index into the sorted members, as the consistent library assigns them. The
// library cannot panic, because cfg is valid and newCircle has accepted the members.
func primaries(cfg Config, members []Member) []int {
	list := make([]consistent.Member, len(members))
	for i, m := range members {
		list[i] = libraryMember{name: m.Name, index: i}
	}
	library := consistent.New(list, consistent.Config{
		Hasher:            libraryHasher{},
		PartitionCount:    cfg.Slots,
		ReplicationFactor: cfg.VirtualNodes,
		Load:              cfg.Load,
		ReplicaKey:        pointKey,
	})
	owners := make([]int, cfg.Slots)
	for slot := range owners {
		owners[slot] = library.GetPartitionOwner(slot).(libraryMember).index
	}
	return owners
}

// libraryMember implements consistent.Member.
type libraryMember struct {
	name  string
	index int // in the sorted members
}

// String returns the member's name.
func (m libraryMember) String() string { return m.name }

// libraryHasher implements consistent.Hasher: it hashes slots with slotHash and virtual nodes with xxHash.
type libraryHasher struct{}

// Sum64 returns the position of a key on the ring. The library's key of a slot is its number in 8 bytes, little endian. The key of
// a virtual node is longer, because names are not empty.
func (libraryHasher) Sum64(key []byte) uint64 {
	if len(key) == 8 {
		return slotHash(int(binary.LittleEndian.Uint64(key)))
	}
	return xxhash.Sum64(key)
}
