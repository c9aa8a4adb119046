package rules

import (
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/warning"
	"github.com/sessnode/sessnode/redis/internal/merge"
)

// IneffectiveRules warns of the first rule on users that misses the sessions, and of the first merge rule whose entry cannot be named.
func (r *Set) IneffectiveRules() (all []warning.Warning) {
	var onUsers []*Rule
	for _, limit := range r.limits {
		onUsers = append(onUsers, &limit.Rule)
	}
	for _, path := range slices.Concat(r.users, r.labels) {
		onUsers = append(onUsers, &path.Rule)
	}
	if i := slices.IndexFunc(onUsers, r.missesSessions); i >= 0 {
		all = append(all, warning.RuleMatchesNothing.With(onUsers[i].String()))
	}
	if i := slices.IndexFunc(r.merges, r.namesReservedEntry); i >= 0 {
		all = append(all, warning.MergeNameReserved.With(r.merges[i].Kind))
	}
	return all
}

// missesSessions reports whether the settings name sessions, and the beginning of a rule's pattern shows that it matches none. A default
// that begins with a wildcard does not count, because it may overlap with any pattern.
func (r *Set) missesSessions(rule *Rule) bool {
	mayCover := func(kind *Rule) bool { return kind.Protects() && mayOverlap(kind.Pattern, kind.glob, rule.Pattern) }
	mayCoverByDefault := func(kind *Rule) bool { return literalStart(kind.Pattern) != "" && mayCover(kind) }
	given := slices.Concat(r.own, r.named, r.rest)
	namesSessions := slices.ContainsFunc(given, (*Rule).Protects)
	return namesSessions && !slices.ContainsFunc(given, mayCover) && !slices.ContainsFunc(Defaults, mayCoverByDefault)
}

// namesReservedEntry reports whether a rule names the user's entry or the library's own, in some library that it may concern.
func (r *Set) namesReservedEntry(rule *mergeRule) bool {
	if rule.name == "" || strings.HasSuffix(rule.name, "*") {
		return false
	}
	return slices.ContainsFunc(r.libraryKeys, func(keys *libraryKeys) bool {
		key := merge.Key{Library: &keys.use.Merging, UserPath: r.userPathUnder(rule, keys)}
		return mayOverlap(keys.pattern, keys.glob, rule.Pattern) && !key.CanName(rule.name)
	})
}
