package client_test

import (
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/client"
)

// The guide's code must be part of a compiled example.
func TestGuideQuotesExamples(t *testing.T) {
	var compiled string
	for _, name := range []string{"example_start_test.go", "example_test.go", "example_events_test.go", "clienttest/example_test.go", "../examples/embedded/main.go"} {
		compiled += lines(read(t, name))
	}
	var guide string
	for _, page := range []string{"sessions-in-go", "login-logout", "concurrency", "events", "embedding"} {
		guide += read(t, "../docs/guide/"+page+".md")
	}
	blocks := strings.Split(guide, "```go\n")[1:]
	if len(blocks) < 10 {
		t.Errorf("the guide has %d pieces of code", len(blocks))
	}
	for _, block := range blocks {
		code, _, _ := strings.Cut(block, "```")
		if !strings.Contains(compiled, lines(code)) {
			t.Errorf("this code is in no example:\n%s", code)
		}
	}
}

// The guide's login keeps the cart of an anonymous visitor, and nothing of another user.
func TestGuideLogin(t *testing.T) {
	m := manager(t, client.ManagerConfig{Store: newSpyStore()})
	for _, test := range []struct {
		before    string // principal of the session before the login
		wantItems int
	}{{"", 3}, {"user-7", 3}, {"boss", 0}} {
		var b browser
		b.begin(t, m, "items", 3)
		b.visit(m.Wrap, func(_ http.ResponseWriter, s *client.Session) { must(t, client.SetPrincipal(s, test.before)) })
		old := b.id()
		b.visit(func(next http.Handler) http.Handler {
			return m.Wrap(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				r.Form = url.Values{"user": {"ada"}, "password": {"secret"}}
				next.ServeHTTP(w, r)
				login(w, r)
			}))
		}, func(http.ResponseWriter, *client.Session) {})
		b.visit(m.Wrap, func(_ http.ResponseWriter, s *client.Session) {
			items, err := client.Get[int](s, "items")
			must(t, err)
			user, err := client.Get[account](s, "user")
			must(t, err)
			if items != test.wantItems || user.Name != "ada" || b.id() == old {
				t.Errorf("over a session of %q: %d items, user %q, id changed: %v", test.before, items, user.Name, b.id() != old)
			}
		})
	}
}

// The middleware does not answer a failed Lock or an undecodable attribute, so the guide's handlers must.
func TestGuideHandlersAnswerErrors(t *testing.T) {
	m := manager(t, client.ManagerConfig{Store: newSpyStore()})
	var outdated browser
	outdated.visit(m.Wrap, func(_ http.ResponseWriter, s *client.Session) { must(t, client.Set(s, "items", "three")) })
	for _, test := range []struct {
		name    string
		visitor *browser
		handler http.HandlerFunc
	}{{"pay without a session", &browser{}, pay}, {"addToCart with an attribute of another type", &outdated, addToCart}} {
		resp := test.visitor.visit(func(http.Handler) http.Handler { return m.Wrap(test.handler) }, nil)
		if got, want := resp.StatusCode, http.StatusInternalServerError; got != want {
			t.Errorf("%s: status = %d, want %d", test.name, got, want)
		}
	}
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// lines removes the white space around each line.
func lines(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(strings.TrimSpace(line) + "\n")
	}
	return b.String()
}
