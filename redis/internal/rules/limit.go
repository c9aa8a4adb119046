package rules

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/sessnode/sessnode/internal/session/sessions"
)

// limitRulePrefix begins a limit rule: limit:N=PATTERN or limit:N:refuse=PATTERN.
const limitRulePrefix = "limit:"

// limitRule limits the sessions of a user who gets a key that matches a pattern. It is independent of the key's other rules.
type limitRule struct {
	Rule
	limit sessions.Limit
}

func parseLimitRule(text string) (*limitRule, error) {
	kind, pattern, _ := strings.Cut(text, "=")
	words := strings.Split(strings.ToLower(kind), ":")
	for i, word := range words {
		words[i] = strings.TrimSpace(word)
	}
	l := &limitRule{Rule: Rule{Kind: strings.Join(words, ":"), Pattern: strings.TrimSpace(pattern)}}
	number, refuse := strings.CutSuffix(strings.TrimPrefix(l.Kind, limitRulePrefix), ":refuse")
	count, err := strconv.Atoi(number)
	if err != nil || count < 1 || count > sessions.DevicesMax || l.Pattern == "" {
		return nil, fmt.Errorf("write limit:N=PATTERN or limit:N:refuse=PATTERN with N from 1 to %d, such as limit:3=sess:*", sessions.DevicesMax)
	}
	l.limit = sessions.Limit{Sessions: count, Refuse: refuse}
	l.glob, err = compilePattern(l.Pattern)
	return l, err
}

// LimitOf returns the limit of the first limit rule that matches a key, or no limit.
func (r Set) LimitOf(key string) sessions.Limit {
	for _, l := range r.limits {
		if l.glob.Matches(key) {
			return l.limit
		}
	}
	return sessions.Limit{}
}
