package report

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/internal/directory"
	"github.com/sessnode/sessnode/replica"
)

// eventView is a line of `sessnode events`. Fields may be added; existing ones keep their meaning.
type eventView struct {
	ID   string    `json:"id"`
	Kind string    `json:"kind"`
	Time time.Time `json:"time"`
	App  anyText   `json:"app"`

	// An id as the client libraries make them is a session. Any other is a Redis key.
	Session  anyText  `json:"session,omitempty"`
	Database *int     `json:"database,omitempty"`
	Key      *anyText `json:"key,omitempty"` // nil if the name is long, and the event lacks the contents that have it
	Previous anyText  `json:"previous,omitempty"`

	Principal anyText   `json:"principal,omitempty"`
	Created   time.Time `json:"created,omitzero"`
	Accessed  time.Time `json:"accessed,omitzero"`
	Attempt   int       `json:"attempt"`
	Count     uint64    `json:"count,omitempty"`

	Type            string      `json:"type,omitempty"`    // of a Redis key
	Value           *anyText    `json:"value,omitempty"`   // of a Redis string
	Contents        []fieldView `json:"contents,omitzero"` // sorted by name
	ContentsDropped bool        `json:"contents_dropped,omitempty"`
}

type fieldView struct {
	Name  anyText `json:"name"`
	Value anyText `json:"value"`
}

// EventLine returns an event as a line of JSON. Ids that may still open a session are shortened, unless wholeIDs is set.
func EventLine(app string, e *client.Event, wholeIDs bool) ([]byte, error) {
	shown := func(id string) anyText {
		if wholeIDs || e.Kind == client.EventDestroyed || e.Kind == client.EventExpired {
			return anyText(id)
		}
		return anyText(directory.Brief(id))
	}
	v := eventView{
		ID: e.ID, Kind: e.Kind.String(), Time: e.Time.UTC(), App: anyText(app), Previous: shown(e.PreviousID), Principal: anyText(e.Principal),
		Created: e.Created.UTC(), Accessed: e.Accessed.UTC(), Attempt: e.Attempt, Count: e.Count, ContentsDropped: e.ContentsDropped,
	}
	key, isNamed := e.RedisKey()
	if e.SessionID == "" || replica.WellFormedID(e.SessionID) {
		v.Session = shown(e.SessionID)
	} else if v.Database, v.Type = &key.Database, key.Type; isNamed {
		v.Key = new(shown(key.Name))
	}
	if key.Type == "string" {
		v.Value = new(anyText(key.Value))
	} else if contents := e.Contents(); contents != nil {
		v.Contents = []fieldView{}
		for _, name := range slices.Sorted(maps.Keys(contents)) {
			v.Contents = append(v.Contents, fieldView{anyText(name), anyText(contents[name])})
		}
	}
	line, err := json.Marshal(&v)
	return append(line, '\n'), err
}

// anyText is bytes from users of the cluster.
type anyText string

// MarshalJSON writes a string in which all that a terminal cannot show is escaped, or {"hex": …} if the text is not UTF-8.
func (t anyText) MarshalJSON() ([]byte, error) {
	if !utf8.ValidString(string(t)) {
		return append(hex.AppendEncode([]byte(`{"hex":"`), []byte(t)), `"}`...), nil
	}
	quoted, err := json.Marshal(string(t))
	b := make([]byte, 0, len(quoted))
	for _, r := range string(quoted) {
		if unicode.IsPrint(r) {
			b = utf8.AppendRune(b, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			b = fmt.Appendf(b, `\u%04x`, unit)
		}
	}
	return b, err
}
