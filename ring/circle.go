package ring

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// circle is the hash ring of a set of members. It can exclude members without being rebuilt, which gives the next owner of
// each slot. That must be the primary which the consistent library will choose after those members have left, so the two assign slots
// in exactly the same way; a test compares them.
type circle struct {
	load    float64
	members int
	points  []point // Invariant: strictly ascending by hash.
	starts  []int   // by slot: index of the first point at or after the slot's hash
}

// point is one virtual node.
type point struct {
	hash   uint64
	member int
}

// exclusion has one byte for each member: 1 if the member is excluded, else 0. It is a string so that it can be a map key.
type exclusion string

// newCircle returns the ring of the sorted members. It returns an error if two points have the same hash, because the library would
// lose one of them, and could then panic for lack of capacity.
func newCircle(cfg Config, members []Member) (*circle, error) {
	c := &circle{load: cfg.Load, members: len(members), starts: make([]int, cfg.Slots)}
	c.points = make([]point, 0, len(members)*cfg.VirtualNodes)
	for i, m := range members {
		for v := range cfg.VirtualNodes {
			c.points = append(c.points, point{hash: xxhash.Sum64(pointKey(m.Name, v)), member: i})
		}
	}
	slices.SortFunc(c.points, func(a, b point) int { return cmp.Compare(a.hash, b.hash) })
	for i := 1; i < len(c.points); i++ {
		if a, b := c.points[i-1], c.points[i]; a.hash == b.hash {
			return nil, fmt.Errorf("%w: %q and %q", ErrNameCollision, members[a.member].Name, members[b.member].Name)
		}
	}
	for slot := range c.starts {
		c.starts[slot] = c.start(slotHash(slot))
	}
	return c, nil
}

// start returns the index of the first point at or after hash, wrapping around.
func (c *circle) start(hash uint64) int {
	i, _ := slices.BinarySearchFunc(c.points, hash, func(p point, h uint64) int { return cmp.Compare(p.hash, h) })
	return i % len(c.points)
}

// owners returns the owners of slots 0 to last without the excluded members. It uses the bounded-load algorithm of Mirrokni, Thorup
// and Zadimoghaddam (2016) in the library's order: slots ascending, each to the first member clockwise with free capacity. At least
// one member must not be excluded.
func (c *circle) owners(excluded exclusion, last int) []int {
	capacity := c.capacity(excluded)
	owners := make([]int, last+1)
	for slot := range owners {
		i := c.starts[slot]
		for capacity[c.points[i].member] == 0 {
			i++
			if i == len(c.points) {
				i = 0
			}
		}
		owners[slot] = c.points[i].member
		capacity[owners[slot]]--
	}
	return owners
}

// capacity returns the number of slots that each member may own: none if it is excluded.
func (c *circle) capacity(excluded exclusion) []int {
	staying := 0
	for i := range c.members {
		staying += 1 - int(excluded[i])
	}
	slots := len(c.starts)
	// The same expression as in the library, so that the rounding is the same.
	bound := math.Ceil(float64(slots) / float64(staying) * c.load)
	capacity := make([]int, c.members)
	for i := range capacity {
		if excluded[i] == 0 {
			capacity[i] = int(min(bound, float64(slots)))
		}
	}
	return capacity
}

// pointKey returns the hash input of a virtual node: its index as 8 bytes, little endian, followed by the member's name. The
// library is configured to use this function, so that an upgrade of the library cannot change the table.
func pointKey(name string, virtualNode int) []byte {
	key := binary.LittleEndian.AppendUint64(make([]byte, 0, 8+len(name)), uint64(virtualNode))
	return append(key, name...)
}

// slotHash returns the position of a slot on the ring: a multiple of the golden ratio, which spaces any number of slots almost
// evenly (Knuth, The Art of Computer Programming, volume 3, section 6.4). With random positions the members' loads would vary twice
// as much, so the load bound would apply, and move copies, far more often.
func slotHash(slot int) uint64 { return uint64(slot) * 0x9E3779B97F4A7C15 }
