package redis

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"unicode"

	"github.com/sessnode/sessnode/internal/redis/libraries"
	"github.com/sessnode/sessnode/internal/text/wildcard"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// In Redis, a request that is in flight during a logout can save the session again. Dropping such writes is right for sessions but wrong
// for counters and caches, and the protocol does not say which a key is. Rules tell them apart by their names.

// Rules says which keys are sessions, whose logouts are protected from stale writes, and which are locks. All other keys behave as in
// Redis. The first matching rule applies. The zero value has the default rules, which cover the default key formats of common session
// libraries; [ParseRules] and [Rules.WithLibraries] put others before them.
// All nodes of a cluster need the same rules.
type Rules struct {
	own    []*rule
	named  []*rule         // named has the rules of WithLibraries.
	uses   []libraries.Use // uses has the libraries of WithLibraries.
	rest   []*rule         // rest has the one rule of ParseRules that matches every key, if there is one. It hides the defaults.
	users  pathRules
	labels pathRules
	limits []*limitRule

	namedUsers pathRules // namedUsers has the user rules of WithLibraries, which come after those in users.
}

// rule gives the keys that match a pattern a kind.
type rule struct {
	kind    string
	pattern string
	glob    *wildcard.Pattern
}

// The kinds of rules; see ParseRules.
const (
	ruleFinal  = "final"
	ruleNewIDs = "new-ids"
	ruleSameID = "same-id"
	rulePooled = "pooled"
	ruleLock   = "lock"
	ruleOff    = "off"
)

var ruleKinds = []string{ruleFinal, ruleNewIDs, ruleSameID, rulePooled, ruleLock, ruleOff}

// defaultRules are released behavior, so they never change: other libraries and forms belong into package libraries.
//
// They match the form of a library's ids as well as its prefix, because applications keep counters, indexes and locks under the
// same prefixes. Express and Spring Session let an application make the ids, so any that is long enough to be a secret matches. PHP's ids
// have at least 22 characters.
var defaultRules = mustParseRules(`
	lock=PHPREDIS_SESSION:*_LOCK
	lock=ci_session:*:lock
	off=sess:*[-_][Ll][Oo][Cc][Kk]
	new-ids=sess:[-A-Za-z0-9_+/=]{20+}
	same-id=PHPREDIS_SESSION:*[^:._]{22}
	new-ids=spring:session:sessions:[-A-Za-z0-9]{20+}
	new-ids=*:django.contrib.sessions.cache[a-z0-9]{32}
	new-ids=*:django.contrib.sessions.cached_db[a-z0-9]{32}
	new-ids=_session_id:2::[0-9a-f]{64}
	new-ids=_session_id:[0-9a-f]{32}
	new-ids=scs:session:[-A-Za-z0-9_]{43}
	new-ids=session:[-A-Za-z0-9_]{43}
	pooled=session_[A-Z2-7]{52}`)

func mustParseRules(text string) []*rule {
	rules, err := ParseRules(text)
	if err != nil {
		panic("redis: BUG: " + err.Error())
	}
	return slices.Concat(rules.own, rules.rest)
}

// rulesMax bounds the rules of ParseRules: each is tried for each command.
const rulesMax = 64

// ParseRules parses rules of the form KIND=PATTERN, separated by commas or lines, such as "same-id=laravel_cache:*, off=sess:*". A
// pattern is one of KEYS, in which {N} after ? or [...] repeats that N times, and {N+} at least N times. The kinds are:
//
//   - final: the library never uses the id of a deleted session again. All writes to a deleted key are dropped.
//   - new-ids: like final, but some programs can reuse an id. Writes to a deleted key are dropped until a read has reported it missing, and
//     after that if their connection had read the deleted session. A key that a limit or a SESSION command has revoked accepts no write at all.
//   - same-id: the library may use the id again, and a request keeps to one connection. A write is dropped if its connection read the
//     session before another connection deleted it, and has not read it since.
//   - pooled: the library may use the id again, and a request may use any connection. Writes to a deleted key are dropped until a read has
//     reported it missing.
//   - lock: SET with NX and a TTL waits up to 200 ms for a key that another client holds.
//   - off: the keys behave as in Redis. "off=*" as the last rule, or the word "none", turns all default rules off.
//
// A rule of the form user:PATH=PATTERN, such as "user:passport.user=sess:*", applies in addition to those. Each write makes the string or
// number at PATH the session's principal; see [replica.AttrPrincipal]. In a string, which holds JSON, a PHP session, MessagePack or a
// pickle, PATH has names joined by dots. In a hash it is the name of a field. A rule of the form label:PATH=PATTERN finds the label for the
// list of the user's devices in the same way.
//
// A rule of the form limit:N=PATTERN also applies in addition. When a matching key gets a user who has N other sessions, the least recently
// used one ends. With limit:N:refuse=PATTERN the login fails instead.
func ParseRules(text string) (Rules, error) {
	var rules Rules
	noDefaults := false
	for one := range strings.FieldsFuncSeq(text, func(c rune) bool { return c == ',' || c == ';' || c == '\n' }) {
		if one = strings.TrimSpace(one); one == "" {
			continue
		}
		if strings.EqualFold(one, "none") || strings.EqualFold(one, ruleOff) {
			noDefaults = true
			continue
		}
		if err := rules.add(one); err != nil {
			return Rules{}, fmt.Errorf("rule %.80q: %w", one, err)
		}
		if len(rules.own)+len(rules.rest)+len(rules.users)+len(rules.labels)+len(rules.limits) > rulesMax {
			return Rules{}, fmt.Errorf("more than %d rules: join some with * or [...]", rulesMax)
		}
	}
	if noDefaults && rules.rest == nil {
		err := rules.add(ruleOff + "=*")
		return rules, err
	}
	return rules, nil
}

// add parses one rule and appends it. After an error r must not be used.
func (r *Rules) add(text string) error {
	kind, _, _ := strings.Cut(text, "=")
	kind, _, _ = strings.Cut(kind, ":")
	switch strings.ToLower(strings.TrimSpace(kind)) + ":" {
	case userRulePrefix:
		return r.users.add(userRulePrefix, text)
	case labelRulePrefix:
		return r.labels.add(labelRulePrefix, text)
	case limitRulePrefix:
		l, err := parseLimitRule(text)
		for i := 0; err == nil && i < len(r.limits); i++ {
			err = l.checkAfter(&r.limits[i].rule)
		}
		r.limits = append(r.limits, l)
		return err
	}
	one, err := parseRule(text)
	switch {
	case err != nil:
		return err
	case r.rest != nil:
		return fmt.Errorf("%v before it matches every key: put that last", r.rest[0])
	case one.pattern == "*":
		r.rest = []*rule{one}
	default:
		r.own = append(r.own, one)
	}
	return nil
}

// checkAfter refuses a rule that an earlier one hides.
func (r *rule) checkAfter(earlier *rule) error {
	if (earlier.pattern == "*" || earlier.pattern == r.pattern) && earlier.String() != r.String() {
		return fmt.Errorf("%v before it matches the same keys, and only the first match counts", earlier)
	}
	return nil
}

func parseRule(text string) (*rule, error) {
	kind, pattern, _ := strings.Cut(text, "=")
	kind = strings.NewReplacer("_", "-", " ", "-").Replace(strings.ToLower(strings.TrimSpace(kind)))
	r := &rule{kind: kind, pattern: strings.TrimSpace(pattern)}
	if !slices.Contains(ruleKinds, r.kind) || r.pattern == "" {
		return nil, fmt.Errorf("write KIND=PATTERN, such as same-id=myapp:session:*; the kinds are %s, limit:N, label:PATH and user:PATH",
			strings.Join(ruleKinds, ", "))
	}
	var err error
	r.glob, err = compilePattern(r.pattern)
	return r, err
}

func compilePattern(pattern string) (*wildcard.Pattern, error) {
	if i := strings.IndexFunc(pattern, isSpaceOrQuote); i >= 0 {
		return nil, fmt.Errorf("the pattern has %.1q in it: separate rules by commas, and write ? for a space, comma or quote in a key",
			pattern[i:])
	}
	return protocol.CompileGlob(pattern, true)
}

func isSpaceOrQuote(c rune) bool { return unicode.IsSpace(c) || unicode.Is(unicode.Quotation_Mark, c) }

// String returns the rules that are in effect, the default ones included, as ParseRules takes them.
func (r Rules) String() string {
	var texts, patterns, userPatterns []string
	for _, u := range slices.Concat(r.users, r.namedUsers) {
		if u.path != "" && !slices.Contains(userPatterns, u.pattern) && !slices.Contains(userPatterns, "*") {
			texts, userPatterns = append(texts, u.String()), append(userPatterns, u.pattern)
		}
	}
	for _, l := range r.labels {
		texts = append(texts, l.String())
	}
	for _, l := range r.limits {
		texts = append(texts, l.String())
	}
	for _, one := range slices.Concat(r.own, r.named, r.rest, defaultRules) {
		if !slices.Contains(patterns, one.pattern) && !slices.Contains(patterns, "*") {
			texts, patterns = append(texts, one.String()), append(patterns, one.pattern)
		}
	}
	return strings.Join(texts, ",")
}

// of returns the first rule that matches a key, or nil.
func (r Rules) of(key string) *rule {
	for _, rules := range [...][]*rule{r.own, r.named, r.rest, defaultRules} {
		if match := firstMatch(rules, key); match != nil {
			return match
		}
	}
	return nil
}

func firstMatch(rules []*rule, key string) *rule {
	for _, one := range rules {
		if one.glob.Matches(key) {
			return one
		}
	}
	return nil
}

func (r *rule) String() string { return r.kind + "=" + r.pattern }

// is reports whether r is not nil and has the given kind.
func (r *rule) is(kind string) bool { return r != nil && r.kind == kind }

// protects reports whether deleting a key under the rule is a logout.
func (r *rule) protects() bool {
	return r.is(ruleFinal) || r.is(ruleNewIDs) || r.is(ruleSameID) || r.is(rulePooled)
}

// showRules lets the nodes compare the server's rules with those of others, if the store is a node or a proxy's cluster, until stop is called.
func (s *Server) showRules() (stop func()) {
	if n, ok := s.conf.Store.(interface {
		ShowRules(app string, digest uint32) (stop func())
	}); ok {
		return n.ShowRules(s.conf.App, max(crc32.ChecksumIEEE([]byte(s.conf.Rules.String())), 1))
	}
	return func() {}
}
