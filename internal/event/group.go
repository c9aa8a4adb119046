package event

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"
)

// Limits of groups.
const (
	NameLenMax      = 64
	GroupsPerAppMax = 8
	GroupsMax       = 64 // GroupsMax applies to the whole cluster.

	RetentionDefault = 24 * time.Hour
	RetentionMin     = time.Second
	RetentionMax     = 30 * 24 * time.Hour
)

// Kinds is a set of kinds. The zero value has all.
type Kinds uint8

// KindsOf returns the set of the given kinds.
func KindsOf(kinds ...Kind) (set Kinds) {
	for _, k := range kinds {
		set |= 1 << k
	}
	return set
}

// Has reports whether the set has a kind.
func (s Kinds) Has(k Kind) bool { return s == 0 || s&KindsOf(k) != 0 }

// Group is a consumer group with its options.
type Group struct {
	App, Name string
	Options
	// SinceMillis is when the consumer that chose the options subscribed, in milliseconds since 1970. The latest choice applies.
	SinceMillis int64
}

// Options say which events a group gets, and how long they wait for it.
type Options struct {
	Kinds     Kinds
	Contents  bool          // events that end a session carry its last contents
	Retention time.Duration // an event that is not acknowledged for so long is dropped
}

// Lifetime is how long a group is kept without a consumer.
func (o Options) Lifetime() time.Duration { return max(7*o.Retention, 10*time.Minute) }

// Validate checks the name and the options. The application is checked with the request.
func (g *Group) Validate() error {
	isOther := func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("._-", r))
	}
	switch {
	case g.Name == "" || len(g.Name) > NameLenMax || strings.ContainsFunc(g.Name, isOther):
		return fmt.Errorf("group name %.80q: use 1 to %d letters, digits, dots, underscores and hyphens", g.Name, NameLenMax)
	case g.Retention < RetentionMin || g.Retention > RetentionMax:
		return fmt.Errorf("retention of %v: use %v to %v", g.Retention, RetentionMin, RetentionMax)
	}
	return nil
}

// Encode returns the value of model.AttrGroup. Later versions may append fields.
func (g *Group) Encode() []byte {
	b := appendText(appendText(nil, g.App), g.Name)
	for _, n := range []uint64{uint64(g.Kinds), uint64(byteOf(g.Contents)), uint64(g.Retention), uint64(g.SinceMillis)} {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

// DecodeGroup reads what [Group.Encode] wrote. The result does not refer to b.
func DecodeGroup(b []byte) (g Group, err error) {
	r := reader{rest: b}
	g.App, g.Name = r.text(), r.text()
	g.Kinds, g.Contents, g.Retention, g.SinceMillis = Kinds(r.number()), r.number()&1 != 0, time.Duration(r.number()), int64(r.number())
	return g, r.err
}
