package merge

import (
	"bytes"
	"slices"
)

// Laravel lists flashed entries in an index, such as {"old":["status"],"new":[]}, and the next request removes them.

// flashedMax keeps the search for each entry short.
const flashedMax = 32

// mayFlashNamed reports whether a named entry, or a part of one, may be flashed. A merge could part it from the index, which is in the
// rest, and it would then stay for good.
func (k Key) mayFlashNamed(s *session) bool {
	if !k.HasRest {
		return false
	}
	flashed, isComplete := k.flashedIn(s)
	for i := range s.Entries {
		e := &s.Entries[i]
		mayBeFlashed := !isComplete || slices.ContainsFunc(flashed, func(path string) bool { return leadsInto(path, e) })
		if mayBeFlashed && i != s.stampAt && !k.isInRest(e) {
			return true
		}
	}
	return false
}

// flashedIn returns the strings in a session's index, which is in JSON or PHP's format. It stops at flashedMax, and at an escape.
func (k Key) flashedIn(s *session) (paths []string, isComplete bool) {
	index := s.entry(k.Library.Index)
	if index == nil {
		return nil, true
	}
	quote := []byte(`"`)
	for unread := index.Value; ; {
		_, opened, _ := bytes.Cut(unread, quote)
		text, after, ok := bytes.Cut(opened, quote)
		namesList := bytes.HasPrefix(after, []byte(":")) || bytes.HasPrefix(after, []byte(";a:"))
		switch {
		case !ok:
			return paths, true
		case namesList:
		case len(paths) == flashedMax || bytes.ContainsRune(text, '\\'):
			return paths, false
		default:
			paths = append(paths, string(text))
		}
		unread = after
	}
}
