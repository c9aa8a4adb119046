package redischeck

import (
	"cmp"
	"slices"

	"github.com/sessnode/sessnode/internal/redis/libraries"
	"github.com/sessnode/sessnode/internal/text/wildcard"
)

// An export with -replace deletes every key that its -match covers. So the report has no -match that covers a key of the sample which the
// check has attributed to something other than those sessions.

// A longer name is kept without its middle, which no -match spells out.
const (
	nameHeadBytes = 400
	nameTailBytes = 100
)

// examined is what the check remembers of each key in the sample.
type examined struct {
	key
	// staysAs says what the key is if it must stay on Redis.
	staysAs string
	// group is nil unless the key may be a session.
	group       *libraries.Group
	isProtected bool
	// prefixGroup is nil unless the key is a string or hash that matches no rule.
	prefixGroup *prefixGroup
}

func (s *sessions) remember(k examined) {
	if len(k.name) > nameHeadBytes+nameTailBytes {
		k.name = k.name[:nameHeadBytes] + k.name[len(k.name)-nameTailBytes:]
	}
	s.examined = append(s.examined, k)
}

// setMatch gives a description the widest -match that covers its keys and nothing that belongs elsewhere, or the reason why there is none.
func (s *sessions) setMatch(of *Sessions, prefix *libraries.ActualPrefix, isOwn func(*examined) bool) {
	pattern, err := prefix.Pattern()
	if err != nil {
		of.MatchObstacle = err.Error()
		return
	}
	for i, match := range s.namespaces.Matches(pattern) {
		glob, err := wildcard.Compile(match, false)
		if err != nil {
			continue
		}
		if i > 0 && s.missesAny(glob, isOwn) {
			continue
		}
		of.SharedWith = s.otherUnder(glob, of.Databases, isOwn)
		if of.SharedWith == "" {
			of.Match = match
			return
		}
	}
	of.MatchObstacle = "every pattern for these keys also covers " + cmp.Or(of.SharedWith, "other keys")
}

// missesAny reports whether a pattern leaves out a key of one group.
func (s *sessions) missesAny(glob *wildcard.Pattern, isOwn func(*examined) bool) bool {
	for i := range s.examined {
		if k := &s.examined[i]; isOwn(k) && !glob.Matches(k.name) {
			return true
		}
	}
	return false
}

// otherUnder says what a pattern covers in some databases besides the keys of one group, or returns "".
func (s *sessions) otherUnder(glob *wildcard.Pattern, databases []int, isOwn func(*examined) bool) string {
	own := forms{map[string]bool{}, map[int]bool{}}
	var others []*examined
	for i := range s.examined {
		switch k := &s.examined[i]; {
		case isOwn(k):
			prefix, _ := libraries.Split(k.name)
			own.prefixes[prefix], own.lengths[len(k.name)] = true, true
		case slices.Contains(databases, k.database) && glob.Matches(k.name):
			others = append(others, k)
		}
	}
	if i := slices.IndexFunc(others, func(k *examined) bool { return k.staysAs != "" }); i >= 0 {
		return others[i].staysAs
	}
	for _, k := range others {
		if what := s.attribute(k, own); what != "" {
			return what
		}
	}
	return ""
}

// forms has the prefixes and the lengths of the keys of one group.
type forms struct {
	prefixes map[string]bool
	lengths  map[int]bool
}

// attribute says what a key is, or returns "" if it may belong to the library of some sessions.
func (s *sessions) attribute(k *examined, own forms) string {
	prefix, _ := libraries.Split(k.name)
	isBeside := own.prefixes[prefix]
	isSession := k.isProtected || k.group != nil && k.group.Confidence() == libraries.Likely
	// Laravel's sessions are entries of its cache, so a name that has their form does not show which of the two a key is.
	hasTellingName := !isBeside || !own.lengths[len(k.name)]
	switch {
	case s.namespaces.IsIndex(k.name), isSession && isBeside:
		return ""
	case isSession:
		return "sessions under another prefix"
	case hasTellingName && keyUsers.of(k.name) != "":
		return "keys of " + keyUsers.of(k.name)
	case k.ttlMillis == -1:
		return "lasting data without a TTL"
	}
	return ""
}
