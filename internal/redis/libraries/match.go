package libraries

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sessnode/sessnode/internal/text/wildcard"
)

// The -match of an import or export is a pattern of Redis, which has no counts such as {32}. It must cover all that a library keeps, but
// little else, because an export with -replace deletes what it matches.

// indexedPrefixesMax bounds the prefixes that Namespaces remembers. The indexes of further ones go unnoticed.
const indexedPrefixesMax = 1000

// countedPart finds a part of a rule's pattern that has a count. The groups are the count, and "+" if that is open.
var countedPart = regexp.MustCompile(`(?:\?|\[[^\]]+\])\{(\d+)(\+?)\}`)

// Namespaces has the prefixes of sessions beside which a Redis has an index, each with its [Library.SessionLabel].
type Namespaces map[string]string

// Add takes any key of the Redis.
func (n Namespaces) Add(key string) {
	for i := range All {
		for _, index := range All[i].Indexes {
			namespace, _, isIndex := strings.Cut(key[:min(len(key), keyBytesMax)], index)
			if isIndex && len(n) < indexedPrefixesMax {
				n[namespace+All[i].SessionLabel] = All[i].SessionLabel
			}
		}
	}
}

// Matches returns each -match for the sessions that a rule's pattern describes, beginning with the widest. That is their namespace if they
// have an index. Otherwise it is their prefix, unless all keys may have that, and then their prefix with the length of their ids.
func (n Namespaces) Matches(pattern string) []string {
	prefix, suffix := aroundID(pattern)
	if namespace, ok := n.of(prefix); ok {
		return []string{namespace + "*"}
	}
	withLength := countedPart.ReplaceAllStringFunc(pattern, spelledOut)
	if !countedPart.MatchString(pattern) || isCommonPrefix(prefix) {
		return []string{withLength}
	}
	return []string{prefix + "*" + suffix, withLength}
}

// IsIndex reports whether a key is a part of the index of some sessions.
func (n Namespaces) IsIndex(key string) bool {
	for i := range All {
		library := &All[i]
		for _, beginning := range slices.Concat(library.Indexes, library.IndexParts) {
			namespace, _, hasBeginning := strings.Cut(key, beginning)
			if _, isIndexed := n[namespace+library.SessionLabel]; hasBeginning && isIndexed {
				return true
			}
		}
	}
	return false
}

// aroundID returns the parts of a rule's pattern before and after the id.
func aroundID(pattern string) (prefix, suffix string) {
	counted := countedPart.FindAllStringIndex(pattern, -1)
	if len(counted) == 0 {
		return strings.TrimSuffix(pattern, "*"), ""
	}
	return strings.TrimSuffix(pattern[:counted[0][0]], "*"), pattern[counted[len(counted)-1][1]:]
}

// of returns the namespace of the sessions whose prefix matches a pattern, if they have an index.
func (n Namespaces) of(prefix string) (namespace string, ok bool) {
	pattern, err := wildcard.Compile(prefix, false)
	if err != nil { // It is longer than any prefix that Add keeps.
		return "", false
	}
	for indexed, label := range n {
		if pattern.Matches(indexed) && strings.HasSuffix(prefix, label) {
			return strings.TrimSuffix(prefix, label), true
		}
	}
	return "", false
}

// isCommonPrefix reports whether all keys of an application may have a prefix.
func isCommonPrefix(prefix string) bool {
	return strings.Trim(prefix, "*:") == "" || slices.ContainsFunc(All, func(l Library) bool {
		return l.HasAppPrefix && (prefix == l.Prefix || compile(l.Prefix).Matches(prefix))
	})
}

// spelledOut repeats a set for each byte of a counted part. Unlike a question mark, that set keeps out a key with labels, such as a job
// queue, that is as long as a session's by chance.
func spelledOut(part string) string {
	groups := countedPart.FindStringSubmatch(part)
	count, _ := strconv.Atoi(groups[1]) // The pattern has been compiled, so its counts are small numbers.
	return strings.Repeat("[^:]", min(count, wildcard.BytesMax)) + strings.Replace(groups[2], "+", "*", 1)
}
