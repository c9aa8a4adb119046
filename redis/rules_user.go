package redis

import (
	"errors"
	"fmt"
	"strings"

	"github.com/sessnode/sessnode/internal/userpath"
	"github.com/sessnode/sessnode/replica"
)

// Session libraries keep the user inside the value, where the cluster cannot find a user's sessions to log them out. A user rule copies the
// user out of a key's value into the session's principal, in the commit that writes the value. Lists and events then know the user as they
// do for a Go session.

// userRulePrefix begins a user rule: user:PATH=PATTERN.
const userRulePrefix = "user:"

// userRule says where the keys that match a pattern have their user. It is independent of their other rule.
type userRule struct {
	rule
	path string // path leads to the user in a string, or names a field of a hash.
}

func parseUserRule(text string) (*userRule, error) {
	kind, pattern, _ := strings.Cut(text, "=")
	_, path, _ := strings.Cut(kind, ":")
	path = strings.TrimSpace(path)
	u := &userRule{rule{kind: userRulePrefix + path, pattern: strings.TrimSpace(pattern)}, path}
	if u.path == "" || u.pattern == "" {
		return nil, errors.New("write user:PATH=PATTERN, such as user:passport.user=sess:*")
	}
	if strings.ContainsFunc(u.path, isSpaceOrQuote) || strings.HasPrefix(u.path, "$") || strings.Contains(u.path, "[") {
		return nil, fmt.Errorf("the path is %.80q: write only names joined by dots, such as passport.user, or the name of a hash field",
			u.path)
	}
	var err error
	u.glob, err = compilePattern(u.pattern)
	return u, err
}

// userRuleOf returns the first user rule that matches a key, or nil.
func (r Rules) userRuleOf(key string) *userRule {
	for _, u := range r.users {
		if u.glob.matches(key) {
			return u
		}
	}
	return nil
}

// userOf returns the user that a value names, which may be empty. known is false if the commands have not changed the place of the user, which
// may not even be loaded.
func (u *userRule) userOf(v *value) (user []byte, known bool) {
	switch {
	case u == nil || !v.exists() || !v.written:
		return nil, false
	case v.kind == typeString:
		user = userpath.Find(v.text, u.path)
	case v.kind == typeHash:
		field, edited := v.edits[u.path]
		if !edited && !v.cleared {
			return nil, false
		}
		user = userpath.Field(field)
	}
	if len(user) > replica.PrincipalLenMax { // a part of it could be another user's name
		return nil, true
	}
	return user, true
}
