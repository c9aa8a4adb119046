package rules

import (
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/text/redact"
	"github.com/sessnode/sessnode/internal/text/usertext"
	"github.com/sessnode/sessnode/internal/warning"
)

// Release v0.3 had wider default rules, and dropped fewer writes under new-ids. Its behavior cannot return, because it would harm programs
// of later releases. So a server warns when a key is treated differently than it was in v0.3, and names the rules to add.

// formerDefault is a default rule of v0.3 that matched more keys than today's.
type formerDefault struct {
	*Rule
	// exceptions match the keys with the same prefix that were not sessions. They must precede the rule, which would otherwise hide them.
	exceptions []*Rule
}

var formerSessions = []formerDefault{
	parseFormer("off=sess:*[-_:][Ll][Oo][Cc][Kk], new-ids=sess:*"),
	parseFormer("lock=PHPREDIS_SESSION:*_LOCK, same-id=PHPREDIS_SESSION:*"),
	parseFormer(`off=spring:session:sessions:index:*, off=spring:session:sessions:*:idx, off=spring:session:sessions:expir*,
		new-ids=spring:session:sessions:*`),
	parseFormer("new-ids=*:django.contrib.sessions.cache*"),
	parseFormer("new-ids=_session_id:*"),
	parseFormer("new-ids=scs:session:*"),
}

var formerLocks = MustParse("lock=*_LOCK, lock=*:lock")

// exampleRunesMax bounds the key that a warning gives as an example.
const exampleRunesMax = 60

func parseFormer(text string) formerDefault {
	rules := MustParse(text)
	last := len(rules) - 1
	return formerDefault{rules[last], rules[:last]}
}

// formerSessionOf returns the rule under which v0.3 protected the logout of a key.
func formerSessionOf(key string) (former formerDefault, ok bool) {
	for _, former := range formerSessions {
		if former.glob.Matches(key) {
			return former, firstMatch(former.exceptions, key) == nil && firstMatch(formerLocks, key) == nil
		}
	}
	return formerDefault{}, false
}

// setting returns the flag that adds a rule for keys with the prefix of f.
func (f formerDefault) setting(kind, pattern string) string {
	var texts []string
	for _, r := range f.exceptions {
		texts = append(texts, r.String())
	}
	texts = append(texts, kind+"="+pattern)
	return "-redis-rules '" + strings.Join(texts, ",") + "'"
}

// noteFormerSession warns if v0.3 protected a key that has just been changed, and that no rule matches. It reports whether that is so.
func (a *Advisor) noteFormerSession(key string) bool {
	former, ok := formerSessionOf(key)
	if !ok {
		return false
	}
	a.Advise(former.String(), func() warning.Warning {
		return warning.FormerSessionsUnprotected.With(exampleOf(key), former.setting(former.Kind, former.Pattern))
	})
	return true
}

// NoteRefusedLock warns if v0.3 would have waited for a lock that SET NX has found held, and that no rule matches.
func (a *Advisor) NoteRefusedLock(key string) {
	former := firstMatch(formerLocks, key)
	if former == nil || a.rules.Of(key) != nil {
		return
	}
	a.Advise(former.String(), func() warning.Warning {
		return warning.FormerLocksRefused.With(exampleOf(key), former)
	})
}

// NoteDroppedReuse warns if a default rule has dropped a write that v0.3 may have stored. Whoever has chosen new-ids needs no warning.
func (a *Advisor) NoteDroppedReuse(rule *Rule, key string) {
	if !slices.Contains(Defaults, rule) {
		return
	}
	a.Advise("reuse "+rule.Pattern, func() warning.Warning {
		former, _ := formerSessionOf(key) // Without a former rule there are no exceptions.
		return warning.ReusedIDDropped.With(former.setting(Pooled, rule.Pattern) + ", narrowed to match no other site's keys")
	})
}

// exampleOf shortens a key, which may be a credential, for a warning.
func exampleOf(key string) string {
	return usertext.Printable(strings.ReplaceAll(redact.Key(key), redact.Ellipsis, "..."), exampleRunesMax)
}
