package merge

import (
	"strings"
	"testing"

	"github.com/sessnode/sessnode/internal/redis/libraries"
)

// store is one key, as a caller keeps it.
type store struct {
	Key
	Stored
	reads uint64
}

func newStore(library, text string) *store {
	row := libraries.Named(library)
	return &store{Key: Key{Name: "sess:1", Library: &row.Merging, UserPath: row.User}, Stored: Stored{Exists: true, Text: []byte(text)}}
}

func (s *store) get() string {
	s.reads++
	return string(s.Read(s.Stored, s.reads))
}

func (s *store) set(text string) Result {
	result := s.Write(s.Stored, []byte(text))
	switch result.Outcome {
	case Dropped:
	case Emptied:
		s.delete()
	default:
		s.Exists, s.Text, s.State = true, result.Text, result.State
	}
	return result
}

func (s *store) delete() { s.Stored = Stored{Generation: s.Generation + 1} }

// edit replaces the first occurrence of each old text, as an application would change the session.
func edit(t *testing.T, text string, oldAndNew ...string) string {
	t.Helper()
	for i := 0; i < len(oldAndNew); i += 2 {
		if !strings.Contains(text, oldAndNew[i]) {
			t.Fatalf("%q lacks %q", text, oldAndNew[i])
		}
		text = strings.Replace(text, oldAndNew[i], oldAndNew[i+1], 1)
	}
	return text
}

func (s *store) want(t *testing.T, got Result, outcome Outcome, reason Reason, text string) {
	t.Helper()
	if got.Outcome != outcome || got.Reason != reason || string(s.Text) != text {
		t.Fatalf("got outcome %d, reason %q and %q, want %d, %q and %q", got.Outcome, got.Reason, s.Text, outcome, reason, text)
	}
}

func TestParallelChangesAreKept(t *testing.T) {
	for _, c := range []struct {
		library, stored string
		first, second   []string
		want            string
	}{
		{"express", `{"a":1,"b":2}`, []string{`"a":1,`, ``}, []string{`"b":2`, `"b":3,"c":[4]`}, `{"b":3,"c":[4]}`},
		{"starsessions", `{"a": 1, "b": 2}`, []string{`1`, `1.0`}, []string{`2`, `"\u00e9"`}, `{"a": 1.0, "b": "\u00e9"}`},
		{
			"hapi", `{"item":{"ttl":1},"ttl":2}`, []string{`"ttl":1`, `"ttl":1,"a":3`}, []string{`"ttl":2`, `"ttl":4`},
			`{"item":{"ttl":1,"a":3},"ttl":4}`,
		},
		{"phpredis", ``, []string{`sessnode`, `a|i:1;sessnode`}, []string{`sessnode`, `b|N;sessnode`}, `b|N;a|i:1;`},
		{"phpredis", `a:1:{i:7;i:1;}`, []string{`i:1;`, `i:2;`}, []string{`a:2:{`, `a:3:{i:8;N;`}, `a:2:{i:8;N;i:7;i:2;}`},
		{
			"symfony", `_sf2_attributes|a:1:{s:1:"a";i:1;}_sf2_meta|i:5;`, []string{`i:1;`, `i:2;`}, []string{`i:5;`, `i:6;`},
			`_sf2_attributes|a:1:{s:1:"a";i:2;}_sf2_meta|i:6;`,
		},
		{"laravel", `s:13:"{"a":1,"b":2}";`, []string{`"a":1`, `"a":3`}, []string{`"b":2`, `"b":4`}, `s:13:"{"a":3,"b":4}";`},
		{"flask-session", "\x82\xa1a\x01\xa1b\x02", []string{"\x01", "\x03"}, []string{"\x02", "\x04"}, "\x82\xa1a\x03\xa1b\x04"},
	} {
		t.Run(c.library, func(t *testing.T) {
			s := newStore(c.library, c.stored)
			first, second := s.get(), s.get()
			if got := string(Strip([]byte(first))); got != c.stored {
				t.Errorf("without its stamp, the value is %q", got)
			}
			if got := s.set(edit(t, first, c.first...)); got.Outcome != Replaced {
				t.Errorf("the first write: got outcome %d", got.Outcome)
			}
			s.want(t, s.set(edit(t, second, c.second...)), Merged, "", c.want)
		})
	}
}

func TestStaleWritesAreDropped(t *testing.T) {
	const ann = `{"passport":{"user":"ann"}}`
	s := newStore("express", ann)
	slow := s.get()
	s.set(edit(t, s.get(), `"user":"ann"`, ``))
	s.want(t, s.set(slow), Dropped, UserChanged, `{"passport":{}}`)
	s.delete()
	s.want(t, s.set(slow), Dropped, KeyDeleted, ``)
	s.set(ann)
	s.want(t, s.set(slow), Dropped, KeyDeleted, ann)
}
