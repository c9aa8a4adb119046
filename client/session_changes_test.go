package client

import (
	"fmt"
	"testing"

	"github.com/sessnode/sessnode/replica"
)

// A handler that serves a WebSocket commits one Session for as long as the connection lasts.
func TestCommittedSessionKeepsNoDeletedNames(t *testing.T) {
	var base *replica.Session
	for i := range uint64(10) {
		c := changes{list: []replica.Change{{Name: fmt.Sprint(i), Delete: true}, {Name: fmt.Sprint(i + 1)}}}
		base = c.committed(base, replica.Key{App: "shop", ID: "a"}, replica.Stamp{Clock: i + 1})
	}
	if got := len(base.Attrs); got != 1 {
		t.Errorf("the session has %d names, want 1", got)
	}
}
