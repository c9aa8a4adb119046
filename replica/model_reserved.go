package replica

import (
	"slices"
	"strings"
)

// Attributes whose names begin with "sessnode:" belong to the client library and the Redis API. A slot knows enough of them to
// tell a session's content from its bookkeeping.
const (
	attrReserved = "sessnode:"
	// AttrRedisString holds the value of a Redis string.
	AttrRedisString = attrReserved + "string"
	// AttrRedisKey holds the Redis key of a session whose id has only its hash.
	AttrRedisKey = attrReserved + "key"
	// AttrRedisPrefix begins the attributes in which the Redis API keeps the fields of large hashes, and its holds on a key.
	AttrRedisPrefix = attrReserved + "redis:"
	// AttrRedisIntent holds the change that an unfinished transaction of the Redis API wants to make.
	AttrRedisIntent = AttrRedisPrefix + "intent"
	// AttrRedisRename marks the source of a RENAME until that deletes it.
	AttrRedisRename = AttrRedisPrefix + "rename"
	// AttrRedisTurn asks other writers of a key to wait for one that keeps losing conflicts.
	AttrRedisTurn = AttrRedisPrefix + "turn"
	// AttrRedisSetPrefix begins the attributes of a Redis set.
	AttrRedisSetPrefix = AttrRedisPrefix + "set:"
	// AttrRedisSortedSetPrefix begins the attributes of a Redis sorted set.
	AttrRedisSortedSetPrefix = AttrRedisPrefix + "zset:"
)

// The attributes of the Redis API that have short names do not count against Limits.AttrsMax, so that a full session still has room for them.
const (
	redisAttrsMax     = 3*256 + 8 // of one session: the buckets of three types, because deleted ones keep their names, and holds
	redisNameBytesMax = 24
)

// withPrefix returns the attributes whose names begin with a prefix, deleted ones included. The prefix ends with a colon.
func (s *Session) withPrefix(prefix string) []*Attr {
	from, _ := findAttr(s.Attrs, prefix)
	to, _ := findAttr(s.Attrs, strings.TrimSuffix(prefix, ":")+";")
	return s.Attrs[from:to]
}

// counted returns how many attributes of s, which may be nil, count against the limits: the live ones, and all.
func (s *Session) counted() (live, names int) {
	if s == nil {
		return 0, 0
	}
	live, _ = s.Live()
	names = len(s.Attrs)
	for _, a := range s.withPrefix(AttrRedisPrefix) {
		if len(a.Name) > redisNameBytesMax || len(s.Attrs)-names == redisAttrsMax-1 {
			continue
		}
		if names--; !a.Deleted {
			live--
		}
	}
	if _, ok := s.find(AttrRedisString); ok {
		names-- // a string can replace a hash that has used up its names
	}
	return live, names
}

// IsRedisKey reports whether a live session exists as a key of the Redis API. Lists, counts and commands all follow this rule.
//
// A session of the Go or Java libraries is a key even if it has no field: it may hold only a principal, or nothing at all. A session
// that is no key is a leftover of the Redis API: of a key that was deleted, that a transaction has yet to create, or that lost its last
// field in a merge.
func (s *Session) IsRedisKey() bool {
	if s.hasContent() {
		return true
	}
	i, hasIntent := s.find(AttrRedisIntent)
	isPlaceholder := hasIntent && !s.Attrs[i].Deleted && s.Attrs[i].Stamp == s.Born
	return WellFormedID(s.Key.ID) && !isPlaceholder && !s.isDeletion()
}

// hasContent reports whether the session has a live attribute other than the bookkeeping of the Redis API.
func (s *Session) hasContent() bool {
	return slices.ContainsFunc(s.Attrs, func(a *Attr) bool {
		switch a.Name {
		case AttrRedisKey, AttrRedisIntent, AttrRedisRename, AttrRedisTurn:
			return false
		}
		return !a.Deleted
	})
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
	for reserved := s.withPrefix(attrReserved); len(reserved) > 0; {
		if strings.HasPrefix(reserved[0].Name, AttrRedisPrefix) {
			reserved = reserved[len(s.withPrefix(AttrRedisPrefix)):]
			continue
		}
		a := reserved[0]
		if a.Name == AttrRedisString && !slices.Contains(sel.Names, a.Name) {
			a = &Attr{Name: a.Name, Stamp: a.Stamp, Deleted: a.Deleted}
		}
		attrs, reserved = append(attrs, a), reserved[1:]
	}
	for _, name := range sel.Names {
		if i, ok := s.find(name); ok {
			attrs = append(attrs, s.Attrs[i])
		}
	}
	for _, prefix := range []string{AttrRedisSetPrefix, AttrRedisSortedSetPrefix} {
		for _, a := range slices.Backward(s.withPrefix(prefix)) { // single members come last, and are smaller than buckets
			if !a.Deleted && !slices.Contains(attrs, a) {
				attrs = append(attrs, a)
				break
			}
		}
	}
	slices.SortFunc(attrs, func(a, b *Attr) int { return strings.Compare(a.Name, b.Name) })
	attrs = slices.DeleteFunc(slices.Compact(attrs), func(a *Attr) bool { return a.Deleted })
	live, _ := s.Live()
	return s.withAttrs(attrs), live - len(attrs)
}

// withoutValues returns s as [Load.NamesOnly] describes, and the length of its Redis string.
func (s *Session) withoutValues() (names *Session, textBytes int) {
	attrs := slices.Clone(s.Visible().Attrs)
	for i, a := range attrs {
		if a.Name == AttrRedisString || !strings.HasPrefix(a.Name, attrReserved) {
			attrs[i] = &Attr{Name: a.Name, Stamp: a.Stamp}
		}
	}
	text, _ := s.Get(AttrRedisString)
	return s.withAttrs(attrs), len(text)
}
