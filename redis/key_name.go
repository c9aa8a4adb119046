package redis

import (
	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/redis/internal/rules"
	"github.com/sessnode/sessnode/replica"
)

// name identifies a key, and through it the sessions of all its generations. Package model defines their ids.
type name struct {
	app      string
	database int
	key      string
}

// session returns the id of the session of the given generation.
func (n name) session(generation uint64) replica.Key {
	return replica.Key{App: n.app, ID: model.KeyID(n.database, generation, n.key)}
}

// pointer returns the id of the session that stores the current generation.
func (n name) pointer() replica.Key {
	return replica.Key{App: n.app, ID: model.PointerID(n.database, n.key)}
}

// keyChanges returns the attribute that stores the key in a new session, if its id has only the hash.
func (n name) keyChanges(session replica.Key) []replica.Change {
	if model.ParseID(session.ID).Hashed {
		return []replica.Change{{Name: model.AttrRedisKey, Value: []byte(n.key)}}
	}
	return nil
}

// firstChanges returns what a command adds to the session that it creates for a key. A lock is marked, so that it causes no events even if
// it expires on a node that knows no rules.
func (s *keySpace) firstChanges(n name, session replica.Key) []replica.Change {
	changes := n.keyChanges(session)
	if s.rules.Of(n.key).Is(rules.Lock) {
		changes = append(changes, replica.Change{Name: model.AttrQuiet, Delete: true})
	}
	return changes
}

// attrKeyBytes returns what the key adds to the size of its first session.
func (n name) attrKeyBytes() int {
	if model.IsHashedKey(n.database, 0, n.key) {
		return len(model.AttrRedisKey) + len(n.key)
	}
	return 0
}
