package client_test

import (
	"net/http"
	"testing"

	"github.com/sessnode/sessnode/client"
)

func TestDestroyEndsTheSessionsOfAllCookies(t *testing.T) {
	for _, loads := range []bool{false, true} {
		m := manager(t, client.ManagerConfig{Store: newSpyStore()})
		var first, second browser
		first.visit(m.Wrap, signIn(t, "ann"))
		second.visit(m.Wrap, signIn(t, "ann"))
		both := browser{cookie: second.cookie, header: http.Header{"Cookie": {first.cookie.Name + "=" + first.id()}}}
		both.visit(m.Wrap, func(_ http.ResponseWriter, s *client.Session) {
			if loads {
				must(t, s.Missing())
			}
			must(t, s.Destroy())
		})
		if got := []string{first.shows(t, m), second.shows(t, m)}; got[0] != over || got[1] != over {
			t.Errorf("loaded first %v: got %q, want both destroyed", loads, got)
		}
	}
}

func TestDestroyAfterDiscardTakesEffect(t *testing.T) {
	m := manager(t, client.ManagerConfig{Store: newSpyStore()})
	var ann browser
	ann.visit(m.Wrap, signIn(t, "ann"))
	thief := ann
	ann.visit(m.Wrap, func(_ http.ResponseWriter, s *client.Session) {
		s.Discard()
		must(t, s.Destroy())
	})
	if got := thief.shows(t, m); got != over || ann.cookie != nil {
		t.Errorf("got %s and the cookie %v, want %s and none", got, ann.cookie, over)
	}
}

// A manager without PlaceBy looks for the successors of an id among the sessions with its tag, of which a place has too many.
func TestDestroyEndsTheSuccessorInACrowdedPlace(t *testing.T) {
	store := newSpyStore()
	placing := manager(t, client.ManagerConfig{Store: store, PlaceBy: func(*http.Request) string { return "acme" }})
	plain := manager(t, client.ManagerConfig{Store: store})
	browsers := make([]browser, 100)
	for i := range browsers {
		browsers[i].begin(t, placing, "cart", "book")
	}
	for _, old := range browsers[:20] {
		renewed := old
		renewed.visit(placing.Wrap, signIn(t, "ann"))
		old.visit(plain.Wrap, signOut(t))
		if got := renewed.shows(t, placing); got != over {
			t.Fatalf("under the new id: got %s, want %s", got, over)
		}
	}
}
