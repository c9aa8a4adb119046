package display

import "testing"

func TestUserIsFoundAsShown(t *testing.T) {
	for name, want := range map[string]string{
		"": "", "ann lee": "ann lee", "Zoë": "Zoë", `dom\ann`: `dom\ann`, "'a'": "'a'", "`a`": "`a`",
		"-": `"-"`, "ann ": `"ann "`, "a\x00b": `"a\x00b"`, "\xff": `"\xff"`, "a\u00a0b": `"a\u00a0b"`,
		`"ann"`: `"\"ann\""`, `"a\x00b"`: `"\"a\\x00b\""`,
	} {
		if got := QuoteUser(name); got != want {
			t.Errorf("QuoteUser(%q) = %s, want %s", name, got, want)
		}
		if got := UnquoteUser(want); got != name {
			t.Errorf("UnquoteUser(%s) = %q, want %q", want, got, name)
		}
	}
	for _, name := range []string{`"ann"`, `""`, "-", "ann ", "a\nb"} {
		if got := UnquoteUser(name); got != name {
			t.Errorf("UnquoteUser(%q) = %q, want it unchanged", name, got)
		}
	}
}
