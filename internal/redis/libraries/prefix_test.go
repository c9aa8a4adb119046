package libraries

import (
	"slices"
	"testing"
)

func TestGluedPrefixesComeFromTheRows(t *testing.T) {
	got := gluedPrefixes([]Library{
		{Prefix: "", Sessions: []string{uuid}},
		{Prefix: "sess:", Sessions: []string{uuid, "2::[0-9a-f]{64}"}},
		{Prefix: "*[-_]cache[-_:]{1+}", Sessions: []string{"?{40}"}},
		{Prefix: "*:[0-9]{1+}:app.sid", Sessions: []string{uuid, "?{32}", "v2[a-z]{32}"}},
	})
	if want := []string{CachedDBPrefix, "app.sidv2", "app.sid"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
