package pages

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
)

// profile is the bulk of each session.
var profile = strings.Repeat("p", 1<<10)

// visitor is a user with a session. It has one request in flight at a time, so every answer can be verified.
type visitor struct {
	mu      sync.Mutex // mu is held during a request, and guards the fields below.
	user    string
	session string // session is the visitor's cookie.
	items   int
}

// greeting returns what a page must say to the visitor.
func (v *visitor) greeting() string { return fmt.Sprintf("<p>%s has %d items.</p>", v.user, v.items) }

// visit sends a visitor's next request.
func (v *visitor) visit(ctx context.Context, s *shop, adds bool) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if adds {
		v.items++
	}
	return s.show(ctx, v, adds)
}

// requestTimeout ends the request to a server that hangs.
const requestTimeout = 10 * time.Second

// shop is an application behind HTTP.
type shop struct {
	addr   string
	client *http.Client
}

func newShop(addr string) *shop {
	return &shop{addr, &http.Client{Timeout: requestTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: callers, DisableCompression: true}}}
}

// login gives the visitor a session.
func (s *shop) login(ctx context.Context, v *visitor) error {
	return s.request(ctx, v, http.MethodPost, "/login", url.Values{"user": {v.user}, "profile": {profile}})
}

// show reads the session. If adds is set, it also adds an item, which the visitor has already counted.
func (s *shop) show(ctx context.Context, v *visitor, adds bool) error {
	if adds {
		return s.request(ctx, v, http.MethodPost, "/add", nil)
	}
	return s.request(ctx, v, http.MethodGet, "/", nil)
}

func (s *shop) close() { s.client.CloseIdleConnections() }

// request fetches a page with the visitor's cookie, and verifies it.
func (s *shop) request(ctx context.Context, v *visitor, method, path string, form url.Values) error {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+s.addr+path, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	if form != nil {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	} else {
		req.Header.Set("Cookie", v.session)
	}
	res, err := s.client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	page, err := io.ReadAll(res.Body)
	switch {
	case err != nil:
		return err
	case res.StatusCode != http.StatusOK:
		return fmt.Errorf("%s %s: %s", method, path, res.Status)
	case !bytes.Contains(page, []byte(v.greeting())):
		return fmt.Errorf("%w: the page lacks %q: %.100q", loadgen.ErrWrong, v.greeting(), page)
	}
	if cookie := res.Header.Get("Set-Cookie"); cookie != "" {
		v.session, _, _ = strings.Cut(cookie, ";")
	}
	return nil
}
