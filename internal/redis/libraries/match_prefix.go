package libraries

import (
	"errors"
	"regexp"
	"sort"
	"strings"

	"github.com/sessnode/sessnode/internal/text/wildcard"
)

var (
	errSeveralPrefixes = errors.New("the keys have several prefixes, which may belong to different sites")
	errHiddenPrefix    = errors.New("the prefix of the keys has a part that may be a secret, or that cannot be printed safely")

	// prefixMark matches what may stand between the words of a prefix that is printed.
	prefixMark = regexp.MustCompile(`%[0-9A-F]{2}|[:{}()\[\]\\*?!#|~+=]`)
	// separators matches the part of a pattern that stands for the characters between a prefix and the id.
	separators  = regexp.MustCompile(`^\[([-_:.]+)\]\{1\+\}`)
	globEscaper = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`, `]`, `\]`)
)

// ActualPrefix learns what the wildcards before the id of a pattern stand for. In a -match they would cover other sites too.
type ActualPrefix struct {
	glob      *wildcard.Pattern // glob matches the prefix and any text after it. It is nil if the prefix has no wildcard.
	rest      string            // rest is the part of the pattern that stays as it is.
	ending    string            // ending has the separators that still belong to the prefix.
	text      string
	isSeveral bool
}

// NewActualPrefix returns an ActualPrefix for the keys of a rule's pattern.
func NewActualPrefix(pattern string) *ActualPrefix {
	prefix, _ := aroundID(pattern)
	glob, err := wildcard.Compile(prefix+"*", false)
	if err != nil || !strings.ContainsAny(prefix, "*?[") {
		return &ActualPrefix{rest: pattern}
	}
	p := &ActualPrefix{glob: glob, rest: pattern[len(prefix):]}
	if groups := separators.FindStringSubmatch(p.rest); groups != nil {
		p.ending, p.rest = groups[1], p.rest[len(groups[0]):]
	}
	return p
}

// Add takes a key that matches the pattern.
func (p *ActualPrefix) Add(key string) {
	switch {
	case p.glob == nil:
	case p.text == "":
		rest := key[sort.Search(len(key), func(end int) bool { return p.glob.Matches(key[:end]) }):]
		p.text = strings.TrimSuffix(key, strings.TrimLeft(rest, p.ending))
	case !strings.HasPrefix(key, p.text):
		p.isSeveral = true
	}
}

// Pattern returns the pattern with the escaped prefix of the keys in place of its own, or the reason why there is none.
func (p *ActualPrefix) Pattern() (string, error) {
	escaped := globEscaper.Replace(p.text)
	hasOnlyWords := len(p.text) <= keyBytesMax && isLabel(prefixMark.ReplaceAllString(p.text, "-"))
	switch {
	case p.isSeveral:
		return "", errSeveralPrefixes
	case !hasOnlyWords || countedPart.MatchString(escaped):
		return "", errHiddenPrefix
	}
	return escaped + p.rest, nil
}
