package model

import "encoding/binary"

// SetSizeFactor is how many times larger than a session a Redis set or sorted set may be, because a cache tag is one set with the names of
// all its entries. It also applies to lists, which are stored as sorted sets.
const SetSizeFactor = 16

// SetBytes returns the part of a session's live bytes that belongs to a set or sorted set, or to an intent to write one. s may be nil.
func SetBytes(s *Session) int {
	if s == nil {
		return 0
	}
	sizeBytes := memberBytes(s)
	// An intent that is only on disk cannot be examined, but it kept to the limit of its type when it was written.
	if i, ok := Find(s, AttrRedisIntent); ok && (s.Attrs[i].Cold > 0 || setIntent(s.Attrs[i].Value) != nil) {
		sizeBytes += len(AttrRedisIntent) + ValueSize(s.Attrs[i])
	}
	return sizeBytes
}

// IntendedSetBytes estimates the size of a set or sorted set once its intent, if any, is applied. The intent's own overhead does not
// count, so that a transaction can rename or shrink a set that is at its limit.
func IntendedSetBytes(s *Session) int {
	sizeBytes := memberBytes(s)
	i, ok := Find(s, AttrRedisIntent)
	if !ok {
		return sizeBytes
	}
	r := setIntent(s.Attrs[i].Value)
	if r == nil {
		return sizeBytes
	}
	for range 4 { // the key's former and future expiry
		r.number()
	}
	if isCleared := r.number() == 1; isCleared {
		sizeBytes = 0
	}
	if hasText := r.number() == 1; hasText {
		r.text()
	}
	for extra := r.number(); extra > 0 && len(r) > 0; extra-- {
		r.text()
		r.text()
	}
	r.text() // the padding
	for len(r) > 0 {
		const lengthsBytes = 2
		if member, isAdded, value := r.text(), r.number() == 1, r.text(); isAdded {
			sizeBytes += lengthsBytes + len(member) + len(value)
		}
	}
	return sizeBytes
}

func memberBytes(s *Session) (sizeBytes int) {
	for _, prefix := range []string{AttrRedisSetPrefix, AttrRedisSortedSetPrefix} {
		for _, a := range withPrefix(s, prefix) {
			if !a.Deleted {
				sizeBytes += len(a.Name) + ValueSize(a)
			}
		}
	}
	return sizeBytes
}

// intentReader is the unread part of an intent, as package redis encodes it. It becomes empty if the intent is malformed.
type intentReader []byte

// setIntent returns what follows the format, token and type of an intent, or nil unless that leaves a set or sorted set in its key.
func setIntent(intent []byte) intentReader {
	r := intentReader(intent[min(1, len(intent)):])
	r.text()
	if kind := string(r.text()); kind != "set" && kind != "zset" {
		return nil
	}
	return r
}

func (r *intentReader) number() int64 {
	n, size := binary.Varint(*r)
	if size <= 0 {
		size = len(*r)
	}
	*r = (*r)[size:]
	return n
}

func (r *intentReader) text() (text []byte) {
	if size := r.number(); size < 0 || size > int64(len(*r)) {
		*r = nil
	} else {
		text, *r = (*r)[:size], (*r)[size:]
	}
	return text
}
