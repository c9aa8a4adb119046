package rules

import (
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/redis/redischeck"
)

// Describe is [redischeck.Target.Rule].
func (r Set) Describe(key string) redischeck.Rule {
	match := r.Of(key)
	if match == nil {
		return redischeck.Rule{}
	}
	described := redischeck.Rule{Kind: match.Kind, Pattern: match.Pattern, Source: redischeck.FromRules}
	switch {
	case slices.Contains(Defaults, match):
		described.Source = redischeck.FromDefaults
	case slices.Contains(r.named, match):
		described.Source = redischeck.FromLibrary
		for _, use := range slices.Backward(r.Uses) { // The first library with the pattern wins.
			if rest, ok := strings.CutPrefix(match.Pattern, use.Prefix); ok && slices.Contains(use.Sessions, rest) {
				described.Use = use
			}
		}
	}
	return described
}
