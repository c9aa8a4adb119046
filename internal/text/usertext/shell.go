package usertext

import "strings"

// ShellWord returns text as one word of a POSIX shell, for a command that a message tells the user to run. It escapes with backslashes,
// because messages put commands into single quotes.
func ShellWord(text string) string {
	var b strings.Builder
	for _, r := range text {
		if strings.ContainsRune(" \t!\"#$&'()*;<>?[\\]^`{|}~", r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
