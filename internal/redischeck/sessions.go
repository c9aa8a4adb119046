package redischeck

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	table "github.com/sessnode/sessnode/internal/libraries"
	"github.com/sessnode/sessnode/internal/redact"
)

// libraries has the forms of session keys that no default rule covers. In a rule, PREFIX stands for the prefix of the keys, and ID for a
// pattern of their ids. A form without a rule is no session. The first match counts.
var libraries = []struct {
	form       *regexp.Regexp
	name, rule string
}{
	{regexp.MustCompile(`(?i:[_:.-]lock$|:locks?:)|:sessions:(expir|index:)|redisson:tomcat`), "", ""},
	{regexp.MustCompile(`:sessions:` + uuid + `$`), "Spring Session", "new-ids=PREFIX[-0-9a-f]{36}"},
	{regexp.MustCompile(`_session_id:`), "Rails", "new-ids=PREFIX*"},
	{regexp.MustCompile(`^sess:.+:[\w-]{32}$`), "connect-redis", "new-ids=PREFIXID"},
	{regexp.MustCompile(`ci_session:`), "CodeIgniter", "same-id=PREFIXID"},
	{regexp.MustCompile(`(^|:)sf_s[\w,-]{22,}$`), "Symfony", "same-id=PREFIXID"},
	{regexp.MustCompile(`PHPREDIS_SESSION:|^sess_[\w,-]{22,}$|^[0-9a-v]{26}$`), "PHP", "same-id=PREFIXID"},
	{regexp.MustCompile(laravelPrefix + `[0-9a-f]{40}$`), "", ""}, // These are the counters of the throttle middleware.
	{regexp.MustCompile(laravelPrefix + `[A-Za-z0-9]{40}$`), "Laravel", "off=PREFIX[0-9a-f]{40},same-id=PREFIX[A-Za-z0-9]{40}"},
	{regexp.MustCompile(`(?i)((^|[^a-z])(sess|sid)|sessions?)([_-]?id)?[:_.-]+(2::)?[\w,.=+/-]{16,}$`), "", "pooled=PREFIXID"},
}

const (
	uuid          = `[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`
	laravelPrefix = `(laravel|[_-]database|[_-]cache)([\w:-]*)[_:-]`
)

// sessionGroup counts the sessions that need the same rule.
type sessionGroup struct {
	Sessions
	idBytes int // idBytes is the length of all ids, or 0 if they differ.
}

// countSession counts a key if it looks like a session. Only names are judged, because reading a value would reset its idle time.
func (c *checker) countSession(k key) {
	rule, inEffect := c.target.Rule(k.name)
	if k.kind != "string" && k.kind != "hash" || rule != "" && !inEffect {
		return
	}
	var library, id string
	_, pattern, _ := strings.Cut(rule, "=")
	if !inEffect {
		if library, rule = libraryOf(k.name); rule == "" {
			return
		}
		pattern, id = splitKey(k.name)
		if pattern += "*"; library == "" && strings.Trim(pattern, "*:") == "" {
			return // The rule would match all keys of this length.
		}
	}
	g := c.sessions[pattern+" "+rule]
	if g == nil && len(c.sessions) == patternsMax {
		c.note(key{}, Warning, "sample", "further keys look like sessions, under too many prefixes to list")
		return
	}
	if g == nil {
		g = &sessionGroup{Sessions{Pattern: pattern, Library: cmp.Or(library, keyUsers.of(k.name)), Rule: rule, InEffect: inEffect}, len(id)}
		c.sessions[pattern+" "+rule] = g
	}
	if g.Keys++; g.idBytes != len(id) {
		g.idBytes = 0
	}
	if i, found := slices.BinarySearch(g.Databases, k.database); !found {
		g.Databases = slices.Insert(g.Databases, i, k.database)
	}
}

func libraryOf(key string) (name, rule string) {
	for _, l := range libraries {
		if len(key) <= exampleBytesMax && l.form.MatchString(key) {
			return l.name, l.rule
		}
	}
	return "", ""
}

// reportSessions completes the rules. They name the length of the ids if they can, so that they match no other keys with the same prefix.
func (c *checker) reportSessions() {
	for _, g := range c.sessions {
		prefix, id := strings.TrimSuffix(g.Pattern, "*"), "*"
		if prefix == "" {
			id = fmt.Sprintf("[0-9a-v]{%d}", g.idBytes) // Only PHP's ids are recognized without a prefix.
		} else if g.idBytes > 0 {
			id = fmt.Sprintf("[^:]{%d}", g.idBytes)
		}
		if !g.InEffect {
			g.Rule = strings.NewReplacer("PREFIX", prefix, "ID", id).Replace(g.Rule)
		}
		c.report.Sessions = append(c.report.Sessions, g.Sessions)
	}
}

var (
	// word matches a word in lower case, upper case or camel case, which may end in a small number.
	word = regexp.MustCompile(`^(\p{Lu}?[\p{Ll}\p{Lo}]*(\p{Lu}\p{Ll}{2,})*|\p{Lu}+)\d{0,3}$`)
	// labelEnd matches the end of a label that is glued to an id. An id rarely begins like that.
	labelEnd   = regexp.MustCompile(`(\pL\p{Ll}{3}|\p{Lu}{4}|sid|_id)\d?[_.-]$`)
	endsInUUID = regexp.MustCompile(uuid + `$`)
	// namesSessions matches a prefix after which the id begins at once.
	namesSessions = regexp.MustCompile(`(?i)(sess|sid|sessions?)[:_.-]$`)
)

// splitKey returns a pattern for the beginning of a key, and the rest. The pattern has only words, and a star for any other part between
// two colons, so it contains no id and nothing that a shell or a rule would misread.
func splitKey(key string) (prefix, id string) {
	parts := strings.Split(key[:min(len(key), exampleBytesMax)], ":")
	for _, part := range parts[:len(parts)-1] {
		if part != "" && (!isLabel(part) || strings.Trim(part, "0123456789") == "") {
			part = "*"
		}
		prefix += part + ":"
	}
	id = parts[len(parts)-1]
	for _, glued := range table.GluedPrefixes {
		if rest, ok := strings.CutPrefix(id, glued); ok {
			return prefix + glued, rest
		}
	}
	idBytesMin, end := redact.TokenBytesMin, 0
	if endsInUUID.MatchString(id) {
		idBytesMin = 36
	}
	for i := 1; i <= len(id)-idBytesMin; i++ {
		if isSeparator(rune(id[i-1])) && !namesSessions.MatchString(prefix+id[:end]) && labelEnd.MatchString(id[:i]) && isLabel(id[:i]) {
			end = i
		}
	}
	return prefix + id[:end], id[end:]
}

// isLabel reports whether a text consists of words that are too short to be ids.
func isLabel(text string) bool {
	for w := range strings.FieldsFuncSeq(text, isSeparator) {
		if len(w) >= redact.TokenBytesMin || !word.MatchString(w) {
			return false
		}
	}
	return true
}

func isSeparator(c rune) bool { return c == '_' || c == '-' || c == '.' || c == '/' }
