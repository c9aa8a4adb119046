package redis

import (
	"encoding/base64"
	"encoding/binary"
	"math/rand/v2"

	"github.com/sessnode/sessnode/internal/collection"
)

// The elements of a list are fields, and their order is the ranking by position. Their names are random and a push takes its position from
// the clock, so a healed network partition keeps the pushes of both sides, in the order in which they were made.

// listEnd is one of the two ends of a list. Its value is the direction in which positions grow there.
type listEnd float64

const (
	listHead listEnd = -1
	listTail listEnd = 1
)

// element returns the element at an index of a list.
func (v *value) element(index int) []byte {
	stored, _ := v.field(v.ranking()[index].member)
	return collection.Element(stored)
}

// outermost returns the element at an end of a list. Unlike element, it sorts nothing.
func (v *value) outermost(end listEnd) []byte {
	var best scored
	var stored []byte
	for name, text := range v.fields() {
		if s := v.scoredOf(name, text); stored == nil || compareScored(s, best) == int(end) {
			best, stored = s, text
		}
	}
	return collection.Element(stored)
}

// indexFrom returns the index of the element that lies at a distance from an end.
func (v *value) indexFrom(end listEnd, distance int) int {
	if end == listHead {
		return distance
	}
	return len(v.ranking()) - 1 - distance
}

// push adds elements, one after another, to a list or to a key that does not exist.
func (v *value) push(end listEnd, texts ...[]byte) {
	direction, outward := float64(end), float64(v.now)
	if v.exists() {
		outward = max(outward, direction*v.ranking()[v.indexFrom(end, 0)].score+1)
	}
	v.expectEdits(len(texts))
	for i, text := range texts {
		v.putElement(v.newElementName(), direction*(outward+float64(i)), text)
	}
}

// pop removes up to count elements from an end, and returns them, beginning with the outermost.
func (v *value) pop(end listEnd, count int64) [][]byte {
	length := len(v.ranking())
	texts := make([][]byte, min(count, int64(length)))
	for i := range texts {
		texts[i] = v.element(v.indexFrom(end, i))
	}
	if end == listHead {
		v.deleteRanks(0, len(texts))
	} else {
		v.deleteRanks(length-len(texts), length)
	}
	return texts
}

// insert adds an element to a list, so that it has the given index.
func (v *value) insert(index int, text []byte) {
	all := v.ranking()
	switch index {
	case 0:
		v.push(listHead, text)
		return
	case len(all):
		v.push(listTail, text)
		return
	}
	before, after := all[index-1].score, all[index].score
	position := (before + after) / 2
	if position == before || position == after {
		position = before + 1
		v.moveBeyond(index, position)
	}
	v.putElement(v.newElementName(), position, text)
}

// moveBeyond raises as few positions as necessary for the elements from an index on to lie after the given position.
func (v *value) moveBeyond(index int, position float64) {
	following := v.ranking()[index:]
	v.ranked = nil // The edits must not reorder the slice.
	for _, e := range following {
		if position++; e.score >= position {
			return
		}
		stored, _ := v.field(e.member)
		v.putElement(e.member, position, collection.Element(stored))
	}
}

func (v *value) putElement(name string, position float64, text []byte) {
	v.put(typeList, name, collection.EncodeElement(position, text))
}

// newElementName returns a name that the list does not have, and that the other side of a network partition is unlikely to choose.
func (v *value) newElementName() string {
	for {
		name := elementName(rand.Uint64())
		if _, taken := v.field(name); !taken {
			return name
		}
	}
}

// elementName makes a name from the lower 48 bits of a number. It sorts after the usual members of a sorted set; see collection.Of.
func elementName(n uint64) string {
	return "~" + base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint64(nil, n)[:6])
}

// storedKind returns the type whose attributes the key uses. An intent names this type, so that a release without lists can apply it.
func (v *value) storedKind() string {
	if v.kind == typeList {
		return typeSortedSet
	}
	return v.kind
}
