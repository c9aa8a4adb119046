package redis

import (
	"cmp"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/session/collection"
)

// Members are stored without an order. The first command that needs one sorts the working copy, and edits keep it sorted, because a
// transaction may ask thousands of times.

// scored is a member with its score.
type scored struct {
	member string
	score  float64
}

func compareScored(a, b scored) int {
	if a.score != b.score {
		return cmp.Compare(a.score, b.score)
	}
	return strings.Compare(a.member, b.member)
}

// scoredOf returns a field with its score. A set's member gets a pseudo-random score that depends only on the member and v.now, because a
// transaction that is replayed on another node must pop the same members.
func (v *value) scoredOf(name string, text []byte) scored {
	if v.kind == typeSet {
		return scored{name, float64(rand.NewPCG(uint64(v.now), uint64(crc32.ChecksumIEEE([]byte(name)))).Uint64())}
	}
	return scored{name, collection.Score(text)}
}

// ranking returns the members of a key that was loaded whole, by score and then by name. It is valid until the next edit.
func (v *value) ranking() []scored {
	if v.ranked == nil {
		for name, text := range v.fields() {
			v.ranked = append(v.ranked, v.scoredOf(name, text))
		}
		slices.SortFunc(v.ranked, compareScored)
	}
	return v.ranked
}

// rank returns the index of a member in the ranking.
func (v *value) rank(name string) (int, bool) {
	text, ok := v.field(name)
	if !ok {
		return 0, false
	}
	return slices.BinarySearchFunc(v.ranking(), v.scoredOf(name, text), compareScored)
}

// rerank updates the ranking, if there is one, for an edit that is about to be made.
func (v *value) rerank(name string, text []byte) {
	if v.ranked == nil {
		return
	}
	if i, ok := v.rank(name); ok {
		v.ranked = slices.Delete(v.ranked, i, i+1)
	}
	if text != nil {
		s := v.scoredOf(name, text)
		i, _ := slices.BinarySearchFunc(v.ranked, s, compareScored)
		v.ranked = slices.Insert(v.ranked, i, s)
	}
}

// rerankedMax is roughly the number of updates that cost as much as rebuilding a ranking.
const rerankedMax = 256

// expectEdits drops the ranking if rebuilding it is cheaper than count updates.
func (v *value) expectEdits(count int) {
	if count > rerankedMax {
		v.ranked = nil
	}
}

// deleteRanks deletes a part of the ranking, and returns its members.
func (v *value) deleteRanks(from, to int) []scored {
	deleted := slices.Clone(v.ranking()[from:to])
	names := make([][]byte, len(deleted))
	for i, s := range deleted {
		names[i] = []byte(s.member)
	}
	v.deleteFields(names)
	return deleted
}
