package directory

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sessnode/sessnode/internal/collection"
	"github.com/sessnode/sessnode/replica"
)

// Ellipsis stands in a name for what it hides.
const Ellipsis = "…"

const (
	plainBytesMax = 8  // of a key, or a word or number at its end, that is too short to be a credential
	wordBytesMax  = 12 // a longer run of letters may be random
	tokenBytesMin = 16 // of the random part of a session's key, in any library
	headMax       = 6  // characters shown of the start of a random part
	tailMax       = 4  // and of its end
	nameRunesMax  = 80
)

// Name returns a name for a session that tells it from others and does not open it, such as "PHPREDIS_SESSION:0a1b2c…e8f9". It
// shows at most half of each part that may be random, and has only printable characters and no space. A key in database 1 begins with
// "db1/". s is the session or nil; it is needed for a Redis key so long that the id has only its hash.
func Name(id string, s *replica.Session) string {
	if replica.WellFormedID(id) { // the ids of one place differ only after the start
		return replica.ShortID(id) + id[len(id)-tailMax:]
	}
	database, key, ok := collection.KeyOf(id, s)
	if !ok { // a hash, or a record of the Redis API
		return printable("#" + shortKey(strings.ReplaceAll(id, "\x00", "")))
	}
	return KeyName(database, key)
}

// Brief is [Name], but shortens an id that begins with a placement tag as logs do.
func Brief(id string) string {
	if isTagged(id) {
		return replica.ShortID(id)
	}
	return Name(id, nil)
}

// KeyName is [Name] for a Redis key.
func KeyName(database int, key string) string {
	if database != 0 {
		return "db" + strconv.Itoa(database) + "/" + printable(shortKey(key))
	}
	return printable(shortKey(key))
}

// isTagged reports whether an id has the form of the Go client's, or is a shorter one like it.
func isTagged(id string) bool {
	const full = "tagtag.0123456789012345678901"
	return len(id) > plainBytesMax && len(id) <= len(full) && replica.WellFormedID(id+full[len(id):])
}

func shortKey(key string) string {
	if len(key) <= plainBytesMax {
		return key
	}
	parts := strings.Split(key, ":")
	for i, part := range parts {
		if !isPlain(part, i == len(parts)-1) {
			label := labelLen(part)
			parts[i] = part[:label] + shortToken(part[label:])
		}
	}
	return strings.Join(parts, ":")
}

// isPlain reports whether a part of a key is a label or a small number.
func isPlain(part string, isLast bool) bool {
	isNumber := strings.Trim(part, "0123456789") == ""
	return len(part) <= tailMax || len(part) <= plainBytesMax && (isNumber || isWords(part)) || !isLast && isWords(part)
}

// isWords reports whether a text consists of short words, each in one case, with separators between them.
func isWords(text string) bool {
	for word := range strings.FieldsFuncSeq(text, isSeparator) {
		isLower, isUpper := strings.Trim(word, "abcdefghijklmnopqrstuvwxyz") == "", strings.Trim(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
		if len(word) > wordBytesMax || !isLower && !isUpper {
			return false
		}
	}
	return true
}

func isSeparator(c rune) bool { return c == '_' || c == '-' || c == '.' || c == '/' }

// gluedPrefixes are the key prefixes that end without a separator: Django's two, and Symfony's.
var gluedPrefixes = []string{"django.contrib.sessions.cached_db", "django.contrib.sessions.cache", "sf_s"}

// labelLen returns the length of the words before the random end of a part, as in "laravel_cache_".
func labelLen(part string) (n int) {
	for _, prefix := range gluedPrefixes {
		if strings.HasPrefix(part, prefix) {
			return len(prefix)
		}
	}
	for i, c := range part[:max(0, min(len(part)-tokenBytesMin, nameRunesMax))] {
		if isSeparator(c) && i >= tailMax && isWords(part[:i]) {
			n = i + 1
		}
	}
	return n
}

// shortToken keeps both ends, because ids that are not wholly random differ at one of them.
func shortToken(token string) string {
	count := utf8.RuneCountInString(token)
	head, tail := 0, len(token)
	for range min(count/4, headMax) {
		_, size := utf8.DecodeRuneInString(token[head:])
		head += size
	}
	for range min(count/4, tailMax) {
		_, size := utf8.DecodeLastRuneInString(token[:tail])
		tail -= size
	}
	return token[:head] + Ellipsis + token[tail:]
}

// printable replaces spaces and what a terminal cannot show by "?", and keeps the end of a long name.
func printable(name string) string {
	runes := []rune(name)
	for i, c := range runes {
		if c == utf8.RuneError || c == ' ' || !unicode.IsPrint(c) {
			runes[i] = '?'
		}
	}
	if len(runes) > nameRunesMax {
		return Ellipsis + string(runes[len(runes)-nameRunesMax:])
	}
	return string(runes)
}
