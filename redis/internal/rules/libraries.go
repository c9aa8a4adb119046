package rules

import (
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/redis/libraries"
)

// LibrariesMax bounds the libraries of Set.WithLibraries, because each of their rules is tried for each command.
const LibrariesMax = 64

// KindFor is the strictest kind of rule under which a library can still log its users in.
var KindFor = map[libraries.IDs]string{
	libraries.NeverReused: Final, libraries.ReusedPerConnection: SameID, libraries.ReusedOverPool: Pooled,
}

// WithLibraries returns r with the rules for the value of -redis-sessions, in place of any libraries that it had.
func (r Set) WithLibraries(text string) (Set, error) {
	uses, err := libraries.Parse(text)
	if err != nil {
		return Set{}, err
	}
	if len(uses) > LibrariesMax {
		return Set{}, fmt.Errorf("more than %d libraries: join prefixes, as in express=shop-*:sess:, with * or [...]", LibrariesMax)
	}
	if err := checkReuse(uses); err != nil {
		return Set{}, err
	}
	if err := checkExceptions(uses); err != nil {
		return Set{}, err
	}
	var exceptions, sessions []*Rule // No library's sessions may hide the locks or other keys of a library with the same prefix.
	var withoutUser, withUser pathRules
	r.libraryKeys = nil
	for _, use := range uses {
		for _, group := range []struct {
			into     *[]*Rule
			kind     string
			patterns []string
		}{{&exceptions, Lock, use.Locks}, {&exceptions, Off, use.Others}, {&sessions, KindFor[use.IDs], use.Sessions}} {
			for _, pattern := range group.patterns {
				one, err := parseRule(group.kind + "=" + use.Prefix + pattern)
				if err != nil {
					return Set{}, fmt.Errorf("library %.80q: %w", use, err)
				}
				*group.into = append(*group.into, one)
				if one.Protects() {
					r.libraryKeys = append(r.libraryKeys, libraryKeysOf(use, slices.Index(uses, use), pattern, one))
				}
				switch {
				case use.User == "":
				case one.Protects():
					withUser = append(withUser, &PathRule{Rule{userRulePrefix + use.User, one.Pattern, one.glob}, use.User})
				default:
					withoutUser = append(withoutUser, &PathRule{Rule: *one})
				}
			}
		}
	}
	r.named, r.Uses = slices.Concat(exceptions, sessions), uses
	r.namedUsers = slices.Concat(withoutUser, withUser)
	return r, nil
}

// checkReuse refuses two libraries with the same keys if only one of them reuses ids, because final logouts would block its logins.
func checkReuse(uses []libraries.Use) error {
	for _, final := range uses {
		for _, reusing := range uses {
			if final.IDs != libraries.NeverReused || reusing.IDs == libraries.NeverReused || final.Prefix != reusing.Prefix {
				continue
			}
			if slices.ContainsFunc(final.Sessions, func(pattern string) bool { return slices.Contains(reusing.Sessions, pattern) }) {
				return fmt.Errorf("%.80s and %.80s have the same keys, but only the second reuses ids: give them different prefixes, or name only %.80s",
					final, reusing, reusing)
			}
		}
	}
	return nil
}

// checkExceptions refuses a library whose sessions another one takes for other keys, because no rule would protect them.
func checkExceptions(uses []libraries.Use) error {
	for _, hidden := range uses {
		for _, other := range uses {
			isException := func(pattern string) bool { return slices.Contains(other.Others, pattern) }
			if hidden.Prefix == other.Prefix && slices.ContainsFunc(hidden.Sessions, isException) {
				return fmt.Errorf("the sessions of %.80s look like keys that %.80s leaves unprotected: give one of them a prefix, or a proxy of its own",
					hidden, other)
			}
		}
	}
	return nil
}
