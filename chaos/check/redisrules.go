package check

import "strings"

// The model of the default session rules, which decide whether a write after a logout is dropped.
//
// Under same-id a connection serves one request at a time, so its last read counts. Under new-ids requests share connections, so
// each read that finds the session counts as one request, which ends with one write or DEL.
const (
	newIDsPrefix = "sess:"
	sameIDPrefix = "PHPREDIS_SESSION:"
)

// noteRead records what a connection was told about a key.
func (s redisState) noteRead(key, conn string, found bool) {
	newIDs, late := strings.HasPrefix(key, newIDsPrefix), s[redisFact{isLate, key, conn}] == holds
	if !newIDs || found && late {
		s.forget(key, conn)
	}
	switch {
	case found && (newIDs || strings.HasPrefix(key, sameIDPrefix)):
		s[redisFact{openReads, key, conn}] += holds
	case !found && newIDs && late:
		s[redisFact{hasMissed, key, conn}] = holds
	}
	if !found {
		delete(s, redisFact{unnoticed, key, ""})
	}
}

// noteWrite records a write, and reports whether the rules keep it.
func (s redisState) noteWrite(key, conn string) (kept bool) {
	kept = s[redisFact{unnoticed, key, ""}] != holds && s[redisFact{isLate, key, conn}] != holds
	if strings.HasPrefix(key, newIDsPrefix) && (kept || s[redisFact{hasMissed, key, conn}] == holds) {
		s.endRequest(key, conn)
	}
	return kept
}

// remove deletes a key, and reports whether it existed.
func (s redisState) remove(key, conn string) bool {
	if strings.HasPrefix(key, sameIDPrefix) {
		s.forget(key, conn)
	}
	if _, exists := s[redisFact{valueOf, key, ""}]; !exists {
		return false
	}
	delete(s, redisFact{valueOf, key, ""})
	if strings.HasPrefix(key, newIDsPrefix) {
		s[redisFact{unnoticed, key, ""}] = holds
		s.endRequest(key, conn)
	}
	for fact := range s {
		if fact.kind == openReads && fact.key == key {
			s[redisFact{isLate, key, fact.by}] = holds
		}
	}
	return true
}

// endRequest closes one of a connection's open reads.
func (s redisState) endRequest(key, conn string) {
	reads := redisFact{openReads, key, conn}
	if s[reads] = strings.TrimPrefix(s[reads], holds); s[reads] == "" {
		s.forget(key, conn)
	}
}

// forget closes all of a connection's open reads.
func (s redisState) forget(key, conn string) {
	for _, kind := range []factKind{openReads, isLate, hasMissed} {
		delete(s, redisFact{kind, key, conn})
	}
}
