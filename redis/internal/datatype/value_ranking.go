package datatype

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
	Member string
	score  float64
}

func compareScored(a, b scored) int {
	if a.score != b.score {
		return cmp.Compare(a.score, b.score)
	}
	return strings.Compare(a.Member, b.Member)
}

// scoredOf returns a field with its score. A set's member gets a pseudo-random score that depends only on the member and v.now, because a
// transaction that is replayed on another node must pop the same members.
func (v *Value) scoredOf(name string, text []byte) scored {
	if v.Kind == Set {
		return scored{name, float64(rand.NewPCG(uint64(v.Now), uint64(crc32.ChecksumIEEE([]byte(name)))).Uint64())}
	}
	return scored{name, collection.Score(text)}
}

// Ranking returns the members of a key that was loaded whole, by score and then by name. It is valid until the next edit.
func (v *Value) Ranking() []scored {
	if v.ranked == nil {
		for name, text := range v.Fields() {
			v.ranked = append(v.ranked, v.scoredOf(name, text))
		}
		slices.SortFunc(v.ranked, compareScored)
	}
	return v.ranked
}

// rank returns the index of a member in the ranking.
func (v *Value) rank(name string) (int, bool) {
	text, ok := v.Field(name)
	if !ok {
		return 0, false
	}
	return slices.BinarySearchFunc(v.Ranking(), v.scoredOf(name, text), compareScored)
}

// rerank updates the ranking, if there is one, for an edit that is about to be made.
func (v *Value) rerank(name string, text []byte) {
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
func (v *Value) expectEdits(count int) {
	if count > rerankedMax {
		v.ranked = nil
	}
}

// DeleteRanks deletes a part of the ranking, and returns its members.
func (v *Value) DeleteRanks(from, to int) []scored {
	deleted := slices.Clone(v.Ranking()[from:to])
	names := make([][]byte, len(deleted))
	for i, s := range deleted {
		names[i] = []byte(s.Member)
	}
	v.DeleteFields(names)
	return deleted
}
