package libraries

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// Use is a library with the prefix that an application gives its keys.
type Use struct {
	*Library
	Prefix string
}

// Parse reads a value of -redis-sessions: items of the form NAME or NAME=PREFIX, separated by commas or lines, or the word "none".
func Parse(text string) ([]Use, error) {
	var uses []Use
	for item := range strings.FieldsFuncSeq(text, isListSeparator) {
		item = strings.TrimSpace(item)
		if item == "" || strings.EqualFold(item, "none") {
			continue
		}
		use, err := parseUse(item)
		if err != nil {
			return nil, err
		}
		uses = append(uses, use)
	}
	return uses, nil
}

// String returns the use as Parse reads it.
func (u Use) String() string {
	if u.Prefix == u.Library.Prefix {
		return u.Name
	}
	return u.Name + "=" + u.Prefix
}

func parseUse(item string) (Use, error) {
	name, prefix, hasPrefix := strings.Cut(item, "=")
	name, prefix = strings.TrimSpace(name), strings.TrimSpace(prefix)
	library := Named(strings.ReplaceAll(strings.ToLower(name), "_", "-"))
	switch {
	case library == nil:
		return Use{}, fmt.Errorf("%s is no known session library: write NAME or NAME=PREFIX with one of %s, or add a rule to -redis-rules",
			quoted(name), strings.Join(Names(), ", "))
	case !hasPrefix:
		return Use{library, library.Prefix}, nil
	case strings.ContainsFunc(prefix, isSpaceOrQuote):
		return Use{}, fmt.Errorf("the prefix %s has a space or a quote: separate libraries by commas, and write ? for a space, comma or "+
			"quote in a key", quoted(prefix))
	case strings.HasSuffix(prefix, "*"):
		// The star would let the rule match other keys that end like an id, such as myapp:reset:ID.
		return Use{}, fmt.Errorf("the prefix %s ends with a star: write only the text that comes before the session id", quoted(prefix))
	}
	return Use{library, prefix}, nil
}

// quoted returns a text for an error. It cuts none, because the beginning of a URL that was pasted by mistake would no longer be recognized
// as holding a password.
func quoted(text string) string {
	const shownBytesMax = 200
	if len(text) > shownBytesMax {
		return fmt.Sprintf("(%d bytes)", len(text))
	}
	return strconv.Quote(text)
}

func isListSeparator(c rune) bool { return c == ',' || c == ';' || c == '\n' }

func isSpaceOrQuote(c rune) bool { return unicode.IsSpace(c) || unicode.Is(unicode.Quotation_Mark, c) }
