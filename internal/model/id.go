package model

import "strings"

// A session id is a placement tag, a dot, and 132 random bits: "tagtag.RRRRRRRRRRRRRRRRRRRRRR", in the alphabet of
// base64url. The slot comes from the tag, so that ids with the same tag live in the same slot and a session can change
// its id in one commit of one slot.
const (
	TagLen    = 6
	RandomLen = 22
	IDLen     = TagLen + 1 + RandomLen

	// IDLenMax bounds, in bytes, the ids that are accepted: longer ones are refused before they are looked up.
	IDLenMax = 128
	// AppLenMax bounds an application's name in bytes.
	AppLenMax = 64
)

// WellFormedID reports whether an id has the form that NewID gives. What a cookie carries is checked with it before
// anything is sent.
func WellFormedID(id string) bool {
	if len(id) != IDLen || id[TagLen] != '.' {
		return false
	}
	return isBase64URL(id[:TagLen]) && isBase64URL(id[TagLen+1:])
}

// base64URL marks the bytes of the alphabet. Every request checks an id, and comparisons on its random letters would cause
// many branch mispredictions.
var base64URL = func() (is [256]bool) {
	for c := range is {
		is[c] = 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '-' || c == '_'
	}
	return is
}()

func isBase64URL(s string) bool {
	for i := range len(s) {
		if !base64URL[s[i]] {
			return false
		}
	}
	return true
}

// QueuePrefix begins the application name of every queue.
const QueuePrefix = "\x00q:"

// InQueue reports whether k names an event record or a group record, and no session.
func (k Key) InQueue() bool {
	return k.App != "" && k.App[0] == 0 && strings.HasPrefix(k.App, QueuePrefix)
}
