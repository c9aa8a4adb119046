package usertext

import "testing"

func TestPrintable(t *testing.T) {
	for text, want := range map[string]string{"": "", "a ~": "a ~", "\x1b[2J": "?[2J", "é\n\x7f\xff": "????", "too long": "too l"} {
		if got := Printable(text, 5); got != want {
			t.Errorf("Printable(%q, 5) = %q, want %q", text, got, want)
		}
	}
}
