package redischeck

import (
	"cmp"
	"slices"
)

// Report is the result of a check.
type Report struct {
	// CanMove means that there is no finding of the level Problem or Unknown.
	CanMove       bool   `json:"can_move"`
	Version       string `json:"version"`
	UptimeSeconds int64  `json:"uptime_seconds"`
	Keys          int64  `json:"keys"`
	KeysExamined  int    `json:"keys_examined"`
	// KeysTouched counts the keys whose idle time the check has reset by reading them.
	KeysTouched int        `json:"keys_touched"`
	Findings    []Finding  `json:"findings"`
	Sessions    []Sessions `json:"sessions"`
}

// Level says what a finding means for the move.
type Level string

// The levels of findings.
const (
	Problem Level = "problem" // Problem means that something will not work.
	Unknown Level = "unknown" // Unknown means that something could not be checked.
	Warning Level = "warning" // Warning means that something differs in a way that most applications do not notice.
)

// Finding is one difference between the server and sessnode, or one gap in the check.
type Finding struct {
	Level Level `json:"level"`
	// Topic is command, type, size, ttl, queue, database, eviction, setting or sample.
	Topic string `json:"topic"`
	// Subject is a command, a setting or a pattern of keys.
	Subject string `json:"subject"`
	Calls   int64  `json:"calls,omitempty"`
	Keys    int    `json:"keys,omitempty"`
	// Example is one of the keys, shortened so that it is no credential.
	Example string `json:"example,omitempty"`
	UsedBy  string `json:"probably_used_by,omitempty"`
	Advice  string `json:"advice"`
}

// Sessions describes keys that look like sessions.
type Sessions struct {
	Pattern   string `json:"pattern"`
	Databases []int  `json:"databases"`
	Keys      int    `json:"keys"`
	Library   string `json:"probably_used_by,omitempty"`
	Rule      string `json:"rule"`
	// InEffect means that Rule is a default or was given, and need not be added.
	InEffect bool `json:"rule_in_effect"`
}

// Count returns the number of findings of a level.
func (r *Report) Count(level Level) (count int) {
	for _, f := range r.Findings {
		if f.Level == level {
			count++
		}
	}
	return count
}

func (r *Report) conclude() {
	r.CanMove = r.Count(Problem)+r.Count(Unknown) == 0
	slices.SortFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Level, b.Level), cmp.Compare(a.Topic, b.Topic), cmp.Compare(b.Calls, a.Calls), cmp.Compare(b.Keys, a.Keys),
			cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Advice, b.Advice))
	})
	slices.SortFunc(r.Sessions, func(a, b Sessions) int { return cmp.Or(cmp.Compare(b.Keys, a.Keys), cmp.Compare(a.Rule, b.Rule)) })
}
