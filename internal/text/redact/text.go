package redact

import (
	"regexp"
	"strings"
)

var (
	// run matches what may be an id in hexadecimal, in either alphabet of base64, or as a UUID.
	run = regexp.MustCompile(`[\w.+/-]{16,}`) // TokenBytesMin
	// identifier matches a number, a word in one case, or words in camel case.
	identifier = regexp.MustCompile(`^(?:\d{0,13}|(?:[A-Z]{1,20}|[a-z]{0,20}(?:[A-Z][a-z]{2,20}|Id|At|By|In|Of|On|To)*)\d{0,4})$`)
)

// Tokens shortens every long run of letters and digits in a text, unless the run consists of words and numbers, as "lastAccessedTime"
// does. It also hides what [Secrets] hides.
func Tokens(text string) string {
	text = Secrets(text)
	if len(text) < TokenBytesMin { // Most names are too short to hold an id.
		return text
	}
	return run.ReplaceAllStringFunc(text, func(token string) string {
		for part := range strings.FieldsFuncSeq(token, isSeparator) {
			if !identifier.MatchString(part) {
				label := labelLen(token)
				return token[:label] + shortToken(token[label:])
			}
		}
		return token
	})
}

// secretForms match secrets. The first group of each stays, and so does the second, if there is one.
var secretForms = []*regexp.Regexp{
	// A password in a URL. It may have any character, including @, and also spaces if the URL is in quotes.
	regexp.MustCompile(`("[a-zA-Z]+://[^\s:/@"]*:)(?:[^"\\]|\\.)+(@)`),
	regexp.MustCompile(`(://[^\s:/@]*:)\S+(@)`),
	// redis-cli takes a user without a password for the password.
	regexp.MustCompile(`(?i)(rediss?://)[^\s:/@]+(@)`),
	// A parameter of a URL, of a connection string of PostgreSQL, or of the save path of phpredis.
	regexp.MustCompile(`(?i)((?:\b|ssl_?)password ?= ?|[?&]auth(?:\[\w*\])?=)(?:'(?:[^'\\]|\\.)*'|[^\s&]*[^\s&":,])`),
	// A key of sessnode.
	regexp.MustCompile(`(?i)(sessnode-(?:cluster|client|app)-)[a-z0-9-]{32,}`),
}

// placeholder matches what messages write in the examples of a URL.
var placeholder = regexp.MustCompile(`[:=/]PASSWORD@?$`)

// Secrets hides the keys of sessnode in a text, and the passwords of URLs and connection strings.
func Secrets(text string) string {
	if !strings.ContainsAny(text, "@=") && !strings.Contains(strings.ToLower(text), "sessnode-") { // as with most values in a log
		return text
	}
	for _, form := range secretForms {
		text = form.ReplaceAllStringFunc(text, func(secret string) string {
			if placeholder.MatchString(secret) {
				return secret
			}
			return form.ReplaceAllString(secret, "${1}"+Ellipsis+"${2}")
		})
	}
	return text
}
