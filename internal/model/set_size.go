package model

import "encoding/binary"

// SetSizeFactor is how many times larger than a session a Redis set or sorted set may be, because a cache tag is one set with the names of
// all its entries. It also applies to lists, which are stored as sorted sets.
const SetSizeFactor = 16

// SetBytes returns the part of a session's live bytes that belongs to a set or sorted set, or to an intent to write one.
func SetBytes(s *Session) (sizeBytes int) {
	for _, prefix := range []string{AttrRedisSetPrefix, AttrRedisSortedSetPrefix} {
		for _, a := range withPrefix(s, prefix) {
			if !a.Deleted {
				sizeBytes += len(a.Name) + ValueSize(a)
			}
		}
	}
	// An intent that is only on disk cannot be examined, but it kept to the limit of its type when it was written.
	if i, ok := Find(s, AttrRedisIntent); ok && (s.Attrs[i].Cold > 0 || writesSet(s.Attrs[i].Value)) {
		sizeBytes += len(AttrRedisIntent) + ValueSize(s.Attrs[i])
	}
	return sizeBytes
}

// writesSet reports whether an intent leaves a set or sorted set in its key. After one byte for its format, an intent has its token and
// the key's type, each preceded by its length.
func writesSet(intent []byte) bool {
	var field []byte
	rest := intent[min(1, len(intent)):]
	for range 2 {
		size, n := binary.Varint(rest)
		if n <= 0 || size < 0 || size > int64(len(rest)-n) {
			return false
		}
		field, rest = rest[n:n+int(size)], rest[n+int(size):]
	}
	return string(field) == "set" || string(field) == "zset"
}
