package display

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"

	"github.com/sessnode/sessnode/internal/text/redact"

	"github.com/sessnode/sessnode/internal/text/plural"
)

// Quote returns the text unchanged if a terminal can show it, otherwise quoted as in Go.
func Quote(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, isControl) {
		return text
	}
	return strconv.Quote(text)
}

// Escape escapes control characters as in Go, such as \x1b, and leaves the other text unchanged.
func Escape(text string) string {
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], string(utf8.RuneError)):
			fmt.Fprintf(&b, `\x%02x`, text[i])
		case isControl(r):
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// isControl reports whether a character is invisible or affects the terminal: controls, changes of text direction, unusual
// spaces. Joiners (U+200C, U+200D) are allowed, because some scripts need them within words.
func isControl(r rune) bool { return !unicode.IsPrint(r) && r != '\u200c' && r != '\u200d' }

// Truncate truncates a text to a number of columns, between grapheme clusters.
func Truncate(text string, columns int) string {
	if uniseg.StringWidth(text) <= columns {
		return text
	}
	end, width := 0, 1 // 1 for the ellipsis
	for rest, state := text, -1; rest != ""; {
		cluster, behind, wide, next := uniseg.FirstGraphemeClusterInString(rest, state)
		width += wide
		if width > columns {
			break
		}
		end += len(cluster)
		rest, state = behind, next
	}
	return text[:end] + "…"
}

// Count returns a number with a regular noun in the matching form, such as "1 copy" or "2 copies".
func Count[N int | int64 | uint64](n N, singular string) string { return plural.Count(n, singular) }

// OrDash replaces an empty cell.
func OrDash(s string) string { return cmp.Or(s, "-") }

// Size formats a number of bytes.
func Size(bytes int) string {
	switch {
	case bytes < 10_000:
		return Count(bytes, "byte")
	case bytes < 10_000_000:
		return fmt.Sprintf("%d kB", bytes/1000)
	}
	return fmt.Sprintf("%d MB", bytes/1_000_000)
}

// packagePrefix matches the names of our packages at the start of an error or of its parts. They do not help the user.
var packagePrefix = regexp.MustCompile(`(^|: |; )(?:(?:node|wire|client|replica|failover|ring): )+`)

// memberlistPrefix matches the text that memberlist puts before the reason why a node refused this one.
var memberlistPrefix = regexp.MustCompile(`failed to join [^ :]\S*: `)

// ErrorLine formats an error for the user, in one line and without the passwords and keys that it may quote.
func ErrorLine(err error) string {
	if errors.Is(err, context.Canceled) {
		return "interrupted"
	}
	text := strings.Join(strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\n' || r == '\r' }), "; ")
	text = memberlistPrefix.ReplaceAllString(redact.Secrets(text), "")
	return Escape(packagePrefix.ReplaceAllString(text, "$1"))
}
