package replica

import (
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/model"
)

// Attributes whose names begin with "sessnode:" belong to the client library and the Redis API. A slot knows enough of them to
// tell a session's content from its bookkeeping.
const (
	// AttrRedisString holds the value of a Redis string.
	AttrRedisString = model.AttrRedisString
	// AttrRedisKey holds the Redis key of a session whose id has only its hash.
	AttrRedisKey = model.AttrRedisKey
	// AttrRedisPrefix begins the attributes in which the Redis API keeps the fields of large hashes, and its holds on a key.
	AttrRedisPrefix = model.AttrRedisPrefix
	// AttrRedisIntent holds the change that an unfinished transaction of the Redis API wants to make.
	AttrRedisIntent = model.AttrRedisIntent
	// AttrRedisRename marks the source of a RENAME until that deletes it.
	AttrRedisRename = model.AttrRedisRename
	// AttrRedisTurn asks other writers of a key to wait for one that keeps losing conflicts.
	AttrRedisTurn = model.AttrRedisTurn
	// AttrRedisSetPrefix begins the attributes of a Redis set.
	AttrRedisSetPrefix = model.AttrRedisSetPrefix
	// AttrRedisSortedSetPrefix begins the attributes of a Redis sorted set.
	AttrRedisSortedSetPrefix = model.AttrRedisSortedSetPrefix
)

// The attributes of the Redis API that have short names do not count against Limits.AttrsMax, so that a full session still has room for them.
const (
	redisAttrsMax     = 3*256 + 8 // of one session: the buckets of three types, because deleted ones keep their names, and holds
	redisNameBytesMax = 24
)

// withPrefix returns the attributes whose names begin with a prefix, deleted ones included. The prefix ends with a colon.
func withPrefix(s *Session, prefix string) []*Attr {
	from, _ := model.FindAttr(s.Attrs, prefix)
	to, _ := model.FindAttr(s.Attrs, strings.TrimSuffix(prefix, ":")+";")
	return s.Attrs[from:to]
}

// countedAttrs returns how many attributes of s, which may be nil, count against the limits: the live ones, and all.
func countedAttrs(s *Session) (live, names int) {
	if s == nil {
		return 0, 0
	}
	live, _ = s.Live()
	names = len(s.Attrs)
	for _, a := range withPrefix(s, AttrRedisPrefix) {
		if len(a.Name) > redisNameBytesMax || len(s.Attrs)-names == redisAttrsMax-1 {
			continue
		}
		if names--; !a.Deleted {
			live--
		}
	}
	if _, ok := model.Find(s, AttrRedisString); ok {
		names-- // a string can replace a hash that has used up its names
	}
	return live, names
}

// Selection names the attributes that a Load needs. Reserved attributes are always included, except those with
// AttrRedisPrefix; but AttrRedisString is empty unless it is named. For a Redis set or sorted set one additional attribute is
// included, if there is one: it shows the type, and that there are other members.
type Selection struct {
	Names []string // at most SelectionMax
}

// SelectionMax bounds the names of a Selection.
const SelectionMax = 256

// of returns s with the selected live attributes, and the number of live ones that it leaves out. It visits few of those.
func (sel *Selection) of(s *Session) (part *Session, omitted int) {
	var attrs []*Attr
	for reserved := withPrefix(s, model.AttrReserved); len(reserved) > 0; {
		if strings.HasPrefix(reserved[0].Name, AttrRedisPrefix) {
			reserved = reserved[len(withPrefix(s, AttrRedisPrefix)):]
			continue
		}
		a := reserved[0]
		if a.Name == AttrRedisString && !slices.Contains(sel.Names, a.Name) {
			a = &Attr{Name: a.Name, Stamp: a.Stamp, Deleted: a.Deleted}
		}
		attrs, reserved = append(attrs, a), reserved[1:]
	}
	for _, name := range sel.Names {
		if i, ok := model.Find(s, name); ok {
			attrs = append(attrs, s.Attrs[i])
		}
	}
	for _, prefix := range []string{AttrRedisSetPrefix, AttrRedisSortedSetPrefix} {
		for _, a := range slices.Backward(withPrefix(s, prefix)) { // single members come last, and are smaller than buckets
			if !a.Deleted && !slices.Contains(attrs, a) {
				attrs = append(attrs, a)
				break
			}
		}
	}
	slices.SortFunc(attrs, func(a, b *Attr) int { return strings.Compare(a.Name, b.Name) })
	attrs = slices.DeleteFunc(slices.Compact(attrs), func(a *Attr) bool { return a.Deleted })
	live, _ := s.Live()
	return model.WithAttrs(s, attrs), live - len(attrs)
}

// withoutValues returns s as [Load.NamesOnly] describes, and the length of its Redis string.
func withoutValues(s *Session) (names *Session, textBytes int) {
	attrs := slices.Clone(s.Visible().Attrs)
	for i, a := range attrs {
		if a.Name == AttrRedisString || !strings.HasPrefix(a.Name, model.AttrReserved) {
			attrs[i] = &Attr{Name: a.Name, Stamp: a.Stamp}
		}
	}
	text, _ := s.Get(AttrRedisString)
	return model.WithAttrs(s, attrs), len(text)
}
