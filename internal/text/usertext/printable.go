package usertext

import (
	"fmt"
	"strings"
)

// Printable makes untrusted text safe for a terminal or a log. It keeps the first runesMax runes and replaces all but printable ASCII
// with '?'.
func Printable(text string, runesMax int) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, fmt.Sprintf("%.*s", runesMax, text))
}
