package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/internal/collection"
	"github.com/sessnode/sessnode/internal/redact"
	"github.com/sessnode/sessnode/replica"
)

// membersShown is how many members of a set are shown without -whole.
const membersShown = 100

// setView is a set or a sorted set of the Redis API.
type setView struct {
	Type    string          `json:"type"` // "set" or "zset"
	Count   int             `json:"count"`
	Members []setMemberView `json:"members"` // by score, then by name; may be fewer than Count
}

// setMemberView is a member. It is text if printable, otherwise hexadecimal.
type setMemberView struct {
	Text  string `json:"text,omitempty"`
	Hex   string `json:"hex,omitempty"`
	Cut   bool   `json:"cut,omitempty"`   // text or hex is truncated
	Score string `json:"score,omitempty"` // as text, because it may be infinite
}

// viewOfSet describes the set that a session holds, or returns nil. It shows everything if valueLen is negative.
func viewOfSet(s *replica.Session, valueLen int) *setView {
	layout := collection.Of(s)
	if layout != collection.Set && layout != collection.SortedSet {
		return nil
	}
	var members []replica.Attr
	for name, value := range layout.Fields(s) {
		members = append(members, replica.Attr{Name: name, Value: value})
	}
	slices.SortFunc(members, func(a, b replica.Attr) int {
		return cmp.Or(cmp.Compare(collection.Score(a.Value), collection.Score(b.Value)), cmp.Compare(a.Name, b.Name))
	})
	v := &setView{Type: layout.Type, Count: len(members)}
	if valueLen >= 0 {
		members = members[:min(len(members), membersShown)]
	}
	for _, m := range members {
		name := m.Name
		if valueLen >= 0 { // the members of an index are the ids of sessions
			name = redact.Tokens(name)
		}
		shown := viewOfAttribute(&replica.Attr{Value: []byte(name)}, valueLen)
		member := setMemberView{Text: shown.Text, Hex: shown.Hex, Cut: shown.Cut}
		if layout == collection.SortedSet {
			member.Score = strconv.FormatFloat(collection.Score(m.Value), 'f', -1, 64)
		}
		v.Members = append(v.Members, member)
	}
	return v
}

// print ends the table about the session, and lists the members in place of its attributes.
func (v *setView) print(t display.Table) error {
	count := fmt.Sprint(v.Count)
	if len(v.Members) < v.Count {
		count += fmt.Sprintf(", the first %d shown; -whole shows all", len(v.Members))
	}
	t.Row("type", "Redis "+v.Type)
	t.Row("members", count)
	columns := 1
	if v.Type == collection.SortedSet.Type {
		columns = 2
	}
	t.Section([]any{"MEMBER", "SCORE"}[:columns]...)
	for _, m := range v.Members {
		t.Row([]any{attributeView{Text: m.Text, Hex: m.Hex, Cut: m.Cut}, m.Score}[:columns]...)
	}
	return t.Flush()
}
