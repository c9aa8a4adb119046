package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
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
	path    string // path leads to the user in a string, or names a field of a hash.
	pattern string
	glob    *glob
}

// isUserRule reports whether the text of a rule is meant as a user rule.
func isUserRule(text string) bool {
	kind, _, _ := strings.Cut(text, "=")
	kind, _, _ = strings.Cut(kind, ":")
	return strings.EqualFold(strings.TrimSpace(kind)+":", userRulePrefix)
}

func parseUserRule(text string) (*userRule, error) {
	kind, pattern, _ := strings.Cut(text, "=")
	_, path, _ := strings.Cut(kind, ":")
	u := &userRule{path: strings.TrimSpace(path), pattern: strings.TrimSpace(pattern)}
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

func (u *userRule) String() string { return userRulePrefix + u.path + "=" + u.pattern }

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

// withUser returns a copy of the changes to a session, which may be nil, that also make a user its principal. An unchanged principal is
// written again, so that a merge after a network partition takes it from the same write as the value.
func withUser(changes []replica.Change, stored *replica.Session, user []byte) []replica.Change {
	changes = slices.DeleteFunc(append(make([]replica.Change, 0, len(changes)+1), changes...), isPrincipal)
	if len(user) > 0 {
		return append(changes, replica.Change{Name: replica.AttrPrincipal, Value: slices.Clone(user)})
	}
	if stored != nil {
		if _, had := stored.Get(replica.AttrPrincipal); had {
			return append(changes, replica.Change{Name: replica.AttrPrincipal, Delete: true})
		}
	}
	return changes
}

func isPrincipal(c replica.Change) bool { return c.Name == replica.AttrPrincipal }

// commitWithUser sends the commit that stores v. A session that fits its limits only without a principal gets none.
func (w *writer) commitWithUser(ctx context.Context, c *replica.Commit, v *value) (replica.Result, error) {
	s := w.server
	user, known := s.conf.Rules.userRuleOf(w.name.key).userOf(v)
	if known {
		c.Changes = withUser(c.Changes, v.stored, user)
	}
	res, err := s.commit(ctx, c)
	if len(user) > 0 && errors.Is(err, replica.ErrTooLarge) && !mayHaveTakenEffect(&res, err) && (w.overflow || len(v.edits) == 0) {
		c.Changes = withUser(c.Changes, v.stored, nil)
		return s.commit(ctx, c)
	}
	return res, err
}

// moveValue gives the target of a RENAME the value of the source. A principal that a rule gave the source stays behind: unless the target
// has such a rule too, nothing would keep it current.
func (r Rules) moveValue(target, source *value, sourceKey string) {
	if target.replace(source); r.userRuleOf(sourceKey) != nil {
		target.extra = slices.DeleteFunc(target.extra, isPrincipal)
	}
}
