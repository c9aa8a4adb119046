package model

import (
	"slices"

	"github.com/sessnode/sessnode/internal/event"
)

// Attributes whose names begin with "sessnode:" belong to the client library and the Redis API. A slot knows enough of them to
// tell a session's content from its bookkeeping.
const (
	AttrReserved = "sessnode:"
	// AttrPrincipal names the principal of a session.
	AttrPrincipal = AttrReserved + "principal"
	// AttrRedisString holds the value of a Redis string.
	AttrRedisString = AttrReserved + "string"
	// AttrRedisKey holds the Redis key of a session whose id has only its hash.
	AttrRedisKey = AttrReserved + "key"
	// AttrRedisPrefix begins the attributes in which the Redis API keeps the fields of large hashes, and its holds on a key.
	AttrRedisPrefix = AttrReserved + "redis:"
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

// IsRedisKey reports whether a live session exists as a key of the Redis API. Lists, counts and commands all follow this rule.
//
// A session of the Go or Java libraries is a key even if it has no field: it may hold only a principal, or nothing at all. A session
// that is no key is a leftover of the Redis API: of a key that was deleted, that a transaction has yet to create, or that lost its last
// field in a merge.
func (s *Session) IsRedisKey() bool {
	if s.hasContent() {
		return true
	}
	i, hasIntent := Find(s, AttrRedisIntent)
	isPlaceholder := hasIntent && !s.Attrs[i].Deleted && s.Attrs[i].Stamp == s.Born
	return WellFormedID(s.Key.ID) && !isPlaceholder && !IsDeletion(s)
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

// IsDeletion reports whether a live version has deleted a key: its deadline had passed when it was set. A stale replica
// expires nothing, so it offers such a version if its node stepped down before the expiry.
func IsDeletion(s *Session) bool {
	return s.Settings.Deadline < s.Settings.Stamp.Wall() && !s.hasContent()
}

// MayCool reports whether the value is in memory and can be dropped. Lists need the principal, notices the Redis key, and queues
// their events and groups.
func MayCool(a *Attr) bool {
	return len(a.Value) > 0 && a.Name != AttrPrincipal && a.Name != AttrRedisKey && a.Name != event.AttrEvent && a.Name != event.AttrGroup
}
