package display

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestPlain(t *testing.T) {
	for text, want := range map[string]string{
		"shop": "shop", "Zoë's shop 🛒": "Zoë's shop 🛒", "": "", "\u0646\u0627\u0645\u0647\u200c\u0627\u06cc": "\u0646\u0627\u0645\u0647\u200c\u0627\u06cc", "👨‍👩‍👧": "👨‍👩‍👧",
		"\x1b[31mshop": `"\x1b[31mshop"`, "a\tb\n": `"a\tb\n"`, "a\u202eb": `"a\u202eb"`, "\u009b2J": `"\u009b2J"`, "a\xff": `"a\xff"`,
	} {
		if got := Quote(text); got != want {
			t.Errorf("plain(%q) = %s, want %s", text, got, want)
		}
		if got, inner := Escape(text), strings.Trim(want, `"`); got != inner {
			t.Errorf("escaped(%q) = %s, want %s", text, got, inner)
		}
	}
}

// A name is truncated between grapheme clusters to the available width.
func TestShortened(t *testing.T) {
	for _, tt := range []struct {
		text    string
		columns int
		want    string
	}{
		{"0123456789", 5, "0123…"}, {"01234", 5, "01234"}, {"Zoë and Zoë", 4, "Zoë…"}, {"日本語の店", 6, "日本…"}, {"a👨‍👩‍👧b", 3, "a…"}, {"a👨‍👩‍👧bc", 4, "a👨‍👩‍👧…"},
		{"abc", 0, "…"},
	} {
		if got := Truncate(tt.text, tt.columns); got != tt.want {
			t.Errorf("shortened(%q, %d) = %q, want %q", tt.text, tt.columns, got, tt.want)
		}
	}
}

func TestOneLine(t *testing.T) {
	err := fmt.Errorf("client: no node answered: %w\nnode: second: wire: third", os.ErrDeadlineExceeded)
	const want = "no node answered: i/o timeout; second: third"
	if got := ErrorLine(err); got != want {
		t.Errorf("oneLine = %q, want %q", got, want)
	}
}

func TestCount(t *testing.T) {
	for want, got := range map[string]string{
		"0 slots": Count(0, "slot"), "1 copy": Count(1, "copy"), "2 copies": Count(2, "copy"), "2 keys": Count(2, "key"),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
