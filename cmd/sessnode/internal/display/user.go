package display

import (
	"strconv"
	"strings"
)

// QuoteUser is Quote for a user's name, which operators copy into commands. It also quotes one that would look like another, or like none.
func QuoteUser(name string) string {
	if name == "-" || strings.HasPrefix(name, `"`) || strings.TrimSpace(name) != name {
		return strconv.Quote(name)
	}
	return Quote(name)
}

// UnquoteUser returns the name that QuoteUser shows as text. Any other text is a name as it stands.
func UnquoteUser(text string) string {
	if name, err := strconv.Unquote(text); err == nil && QuoteUser(name) == text {
		return name
	}
	return text
}
