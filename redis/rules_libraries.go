package redis

import (
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/redis/libraries"
)

// librariesMax bounds the libraries of Rules.WithLibraries, because each of their rules is tried for each command.
const librariesMax = 64

// kindFor is the strictest kind of rule under which a library can still log its users in.
var kindFor = map[libraries.IDs]string{
	libraries.NeverReused: ruleFinal, libraries.ReusedPerConnection: ruleSameID, libraries.ReusedOverPool: rulePooled,
}

// WithLibraries returns r with the rules for a list of session libraries, in place of any libraries that it had. Each item is NAME or
// NAME=PREFIX, as in "flask-session, express=myapp:". The error for an unknown name lists the known ones. If a library's framework has a
// usual login, there is also a user rule.
//
// The libraries' rules come after those of [ParseRules] and before the default ones. Rules that turn the defaults off leave them in effect.
func (r Rules) WithLibraries(text string) (Rules, error) {
	uses, err := libraries.Parse(text)
	if err != nil {
		return Rules{}, err
	}
	if len(uses) > librariesMax {
		return Rules{}, fmt.Errorf("more than %d libraries: join prefixes, as in express=shop-*:sess:, with * or [...]", librariesMax)
	}
	if err := checkReuse(uses); err != nil {
		return Rules{}, err
	}
	var exceptions, sessions []*rule // No library's sessions may hide the locks or other keys of a library with the same prefix.
	var withoutUser, withUser pathRules
	for _, use := range uses {
		for _, group := range []struct {
			into     *[]*rule
			kind     string
			patterns []string
		}{{&exceptions, ruleLock, use.Locks}, {&exceptions, ruleOff, use.Others}, {&sessions, kindFor[use.IDs], use.Sessions}} {
			for _, pattern := range group.patterns {
				one, err := parseRule(group.kind + "=" + use.Prefix + pattern)
				if err != nil {
					return Rules{}, fmt.Errorf("library %.80q: %w", use, err)
				}
				*group.into = append(*group.into, one)
				switch {
				case use.User == "":
				case one.protects():
					withUser = append(withUser, &pathRule{rule{userRulePrefix + use.User, one.pattern, one.glob}, use.User})
				default:
					withoutUser = append(withoutUser, &pathRule{rule: *one})
				}
			}
		}
	}
	r.named, r.uses = slices.Concat(exceptions, sessions), uses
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
