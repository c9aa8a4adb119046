package rules

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sessnode/sessnode/internal/redis/rulereport"
	"github.com/sessnode/sessnode/internal/warning"
)

// Write says what a stored write has done to its key.
type Write struct {
	IsNew   bool // IsNew means that it has created the key.
	GotUser bool // GotUser means that it has given the key its first user.
}

// matches counts what the named libraries have matched, so that an operator sees whether the settings work.
type matches struct {
	libraries [LibrariesMax]libraryMatches // libraries is indexed like Set.Uses.
	matched   atomic.Int64                 // matched counts the libraries that have matched a session.
	otherKeys atomic.Uint64
}

type libraryMatches struct {
	isMatched          atomic.Bool
	sessions, withUser atomic.Uint64
	// stray is a shortened key that has the library's prefix, but is a session only under a default rule.
	stray atomic.Pointer[string]

	mu    sync.Mutex // mu guards rules.
	rules []string
}

// HasHadUser reports whether a key has a user, or the library has removed one from it.
func (o Owner) HasHadUser() bool { return o.User != "" || o.lastUser != "" }

// NoteWrite counts a write that has left a key in existence.
func (a *Advisor) NoteWrite(key string, w Write) {
	haveAllMatched := int(a.matches.matched.Load()) == len(a.rules.Uses)
	if w == (Write{}) && haveAllMatched {
		return
	}
	counted := -1 // A library's patterns follow each other, and several of them may match.
	for _, keys := range a.rules.libraryKeys {
		if !keys.glob.Matches(key) {
			continue
		}
		i := slices.Index(a.rules.Uses, keys.use)
		if i > counted && a.rules.Of(key).Protects() {
			a.countSession(&a.matches.libraries[i], key, w)
			counted = i
		}
	}
	if counted >= 0 || !w.IsNew {
		return
	}
	a.matches.otherKeys.Add(1)
	if !haveAllMatched {
		a.noteStray(key)
	}
}

// Matches returns what each named library has matched, and the number of other new keys.
func (a *Advisor) Matches() (all []rulereport.Library, otherKeys uint64) {
	for i, use := range a.rules.Uses {
		m := &a.matches.libraries[i]
		m.mu.Lock()
		all = append(all, rulereport.Library{
			Name: use.String(), Matched: m.isMatched.Load(), Sessions: m.sessions.Load(), WithUser: m.withUser.Load(), Rules: slices.Clone(m.rules),
		})
		m.mu.Unlock()
	}
	return all, a.matches.otherKeys.Load()
}

func (a *Advisor) countSession(m *libraryMatches, key string, w Write) {
	if w.IsNew {
		m.sessions.Add(1)
	}
	if w.GotUser {
		m.withUser.Add(1)
	}
	isFirst := !m.isMatched.Swap(true)
	if isFirst {
		a.matches.matched.Add(1)
	}
	if !isFirst && !w.IsNew {
		return
	}
	kinds := a.rules.furtherKindsOf(key)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, kind := range kinds {
		if !slices.Contains(m.rules, kind) {
			m.rules = append(m.rules, kind)
		}
	}
}

// furtherKindsOf returns the kinds of the given rules that apply to a library's session in addition to the library's own.
func (r *Set) furtherKindsOf(key string) (kinds []string) {
	for _, paths := range [...]pathRules{r.users, r.labels} {
		if p := paths.of(key); p != nil {
			kinds = append(kinds, p.Kind)
		}
	}
	if i := slices.IndexFunc(r.limits, func(l *limitRule) bool { return l.glob.Matches(key) }); i >= 0 {
		kinds = append(kinds, r.limits[i].Kind)
	}
	if i := slices.IndexFunc(r.lifetimes, func(l *lifetimeRule) bool { return l.glob.Matches(key) }); i >= 0 {
		kinds = append(kinds, r.lifetimes[i].Kind)
	}
	for _, m := range r.merges {
		if m.glob.Matches(key) && r.libraryKeysWith(key).obstacle == "" {
			kinds = append(kinds, m.Kind)
		}
	}
	return kinds
}

// noteStray remembers a key that no library matches if a default rule takes it for a session, because no other warning covers such a key.
func (a *Advisor) noteStray(key string) {
	rule := a.rules.Of(key)
	if !rule.Protects() || !slices.Contains(Defaults, rule) || a.rules.UserRuleOf(key) != nil {
		return
	}
	for _, keys := range a.rules.libraryKeys {
		stray := &a.matches.libraries[slices.Index(a.rules.Uses, keys.use)].stray
		if stray.Load() == nil && keys.use.Prefix != "" && keys.prefixed.Matches(key) {
			stray.Store(new(exampleOf(key)))
		}
	}
}

// unmatchedWarnings names the libraries under whose prefix all sessions have had other ids.
func (a *Advisor) unmatchedWarnings() (all []warning.Warning) {
	for i, use := range a.rules.Uses {
		m := &a.matches.libraries[i]
		if stray := m.stray.Load(); stray != nil && !m.isMatched.Load() {
			all = append(all, warning.LibraryMatchesNothing.With(use, *stray, KindFor[use.IDs]))
		}
	}
	return all
}
