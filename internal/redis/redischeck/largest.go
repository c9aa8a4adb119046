package redischeck

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sessnode/sessnode/internal/redis/libraries"
)

// Sessions may have short ids, short TTLs or a prefix such as "token:", so that nothing tells them from other keys. Whoever examines a Redis
// for its sessions is therefore always asked about the largest group of keys.

// prefixGroups counts the strings and hashes that match no rule, by their prefix.
type prefixGroups map[string]*prefixGroup

type prefixGroup struct {
	prefix    string
	actual    *libraries.ActualPrefix
	keys      int
	databases []int
	shape     *libraries.Group // shape is the survey's largest group among the keys, or nil.
}

// add counts a key, which the survey has put into a group, or nil. Keys whose prefix finds no room count as having none.
func (all prefixGroups) add(k key, shape *libraries.Group) *prefixGroup {
	prefix, _ := libraries.Split(k.name)
	if shape != nil {
		prefix = shape.Prefix
	}
	if all[prefix] == nil && len(all) >= shapesMax {
		prefix, shape = "", nil
	}
	if all[prefix] == nil {
		all[prefix] = &prefixGroup{prefix: prefix, actual: libraries.NewActualPrefix(prefix + "*")}
	}
	g := all[prefix]
	g.actual.Add(k.name)
	g.keys++
	g.databases = withDatabase(g.databases, k.database)
	if shape != nil && (g.shape == nil || shape.Keys > g.shape.Keys) {
		g.shape = shape
	}
	return g
}

// describeLargest returns the largest group of keys, or nil if the report has that already.
func (c *checker) describeLargest() *Sessions {
	groups := slices.Collect(maps.Values(c.sessions.unruled))
	if len(groups) == 0 {
		return nil
	}
	g := slices.MinFunc(groups, func(a, b *prefixGroup) int {
		return cmp.Or(cmp.Compare(b.keys, a.keys), cmp.Compare(a.prefix, b.prefix))
	})
	keys, hasOneShape := g.keys, g.shape != nil && 10*g.shape.Keys >= 9*g.keys
	if hasOneShape {
		keys = g.shape.Keys
	}
	if slices.ContainsFunc(slices.Concat(c.report.Sessions, c.report.PossibleSessions), func(s Sessions) bool { return s.Keys >= keys }) {
		return nil
	}
	if hasOneShape {
		return new(c.describeUnprotected(g.shape))
	}
	s := &Sessions{Pattern: g.prefix + "*", Databases: g.databases, Keys: g.keys, Candidates: []Candidate{}}
	c.sessions.setMatch(s, g.actual, func(k *examined) bool { return k.prefixGroup == g })
	s.proposeSafeRule(s.Pattern)
	s.Unlisted.Protection += " Narrow the pattern if it also matches other keys."
	return s
}
