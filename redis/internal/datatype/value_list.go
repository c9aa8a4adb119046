package datatype

import (
	"encoding/base64"
	"encoding/binary"
	"math/rand/v2"

	"github.com/sessnode/sessnode/internal/session/collection"
)

// The elements of a list are fields, and their order is the ranking by position. Their names are random and a push takes its position from
// the clock, so a healed network partition keeps the pushes of both sides, in the order in which they were made.

// ListEnd is one of the two ends of a list. Its value is the direction in which positions grow there.
type ListEnd float64

const (
	ListHead ListEnd = -1
	ListTail ListEnd = 1
)

// Element returns the element at an index of a list.
func (v *Value) Element(index int) []byte {
	stored, _ := v.Field(v.Ranking()[index].Member)
	return collection.Element(stored)
}

// outermost returns the element at an end of a list. Unlike element, it sorts nothing.
func (v *Value) outermost(end ListEnd) []byte {
	var best scored
	var stored []byte
	for name, text := range v.Fields() {
		if s := v.scoredOf(name, text); stored == nil || compareScored(s, best) == int(end) {
			best, stored = s, text
		}
	}
	return collection.Element(stored)
}

// IndexFrom returns the index of the element that lies at a distance from an end.
func (v *Value) IndexFrom(end ListEnd, distance int) int {
	if end == ListHead {
		return distance
	}
	return len(v.Ranking()) - 1 - distance
}

// Push adds elements, one after another, to a list or to a key that does not exist.
func (v *Value) Push(end ListEnd, texts ...[]byte) {
	direction, outward := float64(end), float64(v.Now)
	if v.Exists() {
		outward = max(outward, direction*v.Ranking()[v.IndexFrom(end, 0)].score+1)
	}
	v.expectEdits(len(texts))
	for i, text := range texts {
		v.PutElement(v.newElementName(), direction*(outward+float64(i)), text)
	}
}

// Pop removes up to count elements from an end, and returns them, beginning with the outermost.
func (v *Value) Pop(end ListEnd, count int64) [][]byte {
	length := len(v.Ranking())
	texts := make([][]byte, min(count, int64(length)))
	for i := range texts {
		texts[i] = v.Element(v.IndexFrom(end, i))
	}
	if end == ListHead {
		v.DeleteRanks(0, len(texts))
	} else {
		v.DeleteRanks(length-len(texts), length)
	}
	return texts
}

// insert adds an element to a list, so that it has the given index.
func (v *Value) insert(index int, text []byte) {
	all := v.Ranking()
	switch index {
	case 0:
		v.Push(ListHead, text)
		return
	case len(all):
		v.Push(ListTail, text)
		return
	}
	before, after := all[index-1].score, all[index].score
	position := (before + after) / 2
	if position == before || position == after {
		position = before + 1
		v.moveBeyond(index, position)
	}
	v.PutElement(v.newElementName(), position, text)
}

// moveBeyond raises as few positions as necessary for the elements from an index on to lie after the given position.
func (v *Value) moveBeyond(index int, position float64) {
	following := v.Ranking()[index:]
	v.ranked = nil // The edits must not reorder the slice.
	for _, e := range following {
		position++
		if e.score >= position {
			return
		}
		stored, _ := v.Field(e.Member)
		v.PutElement(e.Member, position, collection.Element(stored))
	}
}

func (v *Value) PutElement(name string, position float64, text []byte) {
	v.Put(List, name, collection.EncodeElement(position, text))
}

// newElementName returns a name that the list does not have, and that the other side of a network partition is unlikely to choose.
func (v *Value) newElementName() string {
	for {
		name := ElementName(rand.Uint64())
		if _, taken := v.Field(name); !taken {
			return name
		}
	}
}

// ElementName makes a name from the lower 48 bits of a number. It sorts after the usual members of a sorted set; see collection.Of.
func ElementName(n uint64) string {
	return "~" + base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint64(nil, n)[:6])
}

// StoredKind returns the type whose attributes the key uses. An intent names this type, so that a release without lists can apply it.
func (v *Value) StoredKind() string {
	if v.Kind == List {
		return SortedSet
	}
	return v.Kind
}
