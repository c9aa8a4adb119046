// Command program uses the library as an application does that was written for v0.1: everything that
// that release's manual showed, an embedded node, and each adapter. It prints what it finds, a result a line.
//
// It is not brought up to date when the library changes: that it compiles and prints the same is the point. What a later release adds
// gets a program of its own, such as the one in storage.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/node"
	"github.com/sessnode/sessnode/wire"
)

func main() {
	slog.SetDefault(slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})))
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	made, err := wire.GenerateKey(rand.Reader)
	check(err)
	key, err := wire.ParseKey(made.Text() + "\n")
	check(err)
	n, stop := startNode(ctx, key)
	defer stop()
	clientKey, err := key.ClientKey()
	check(err)
	c, err := client.Dial(ctx, client.Config{
		Nodes: []string{n.Addr().String()}, App: "shop", Key: clientKey, Timeout: 5 * time.Second, InFlightMax: 100, ConnsMax: 8,
		CacheBytes: 1 << 20, Log: slog.Default(),
	})
	check(err)
	defer c.Close()

	showNode(ctx, n)
	showPages("client", c)
	showPages("embedded node", n) // its application is the default one
	showSessions(ctx, c)
	showLocks(ctx, c)
	showErrors(ctx, c)
	showAdapters(c)
	showMetrics(n, c)
}

// startNode runs a node inside this process, and returns it when it is ready.
func startNode(ctx context.Context, key wire.Key) (*node.Node, func()) {
	n, err := node.New(node.Config{
		Listen: "127.0.0.1:0", Name: "inside", Zone: "a", Key: key, Slots: 64, Backups: node.NoBackups, MinCopies: 1,
		Lease: node.LeaseDefault, Split: node.SplitAvailable, DrainDeadline: time.Second, JoinTimeout: node.JoinTimeoutDefault,
		MemoryBytes: 64 << 20, Moves: node.Moves{Settle: time.Second}, Log: slog.Default(),
	})
	check(err)
	ended := make(chan error, 1)
	running, stop := context.WithCancel(ctx)
	go func() { ended <- n.Run(running) }()
	for {
		if ready, _ := n.Ready(); ready {
			break
		}
		select {
		case err := <-ended:
			log.Fatal(err)
		case <-time.After(10 * time.Millisecond):
		}
	}
	return n, func() {
		stop()
		check(<-ended)
		check(n.Close())
	}
}

// show prints one result.
func show(name string, format string, args ...any) {
	fmt.Printf("%s: "+format+"\n", append([]any{name}, args...)...)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// visitor is a browser with cookies of its own.
type visitor struct {
	name   string // name says in results what the visitor visits.
	visits int
	server *httptest.Server
	http   *http.Client
}

func newVisitor(name string, handler http.Handler) *visitor {
	server := httptest.NewServer(handler)
	jar, err := cookiejar.New(nil)
	check(err)
	return &visitor{name: name, server: server, http: &http.Client{Jar: jar, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
}

// opens prints the answer to one request.
func (v *visitor) opens(method, path string, form ...string) {
	values := url.Values{}
	for i := 0; i+1 < len(form); i += 2 {
		values.Set(form[i], form[i+1])
	}
	r, err := http.NewRequest(method, v.server.URL+path, strings.NewReader(values.Encode()))
	check(err)
	if len(form) > 0 {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	resp, err := v.http.Do(r)
	check(err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	check(err)
	v.visits++
	show(fmt.Sprintf("%s, visit %d, %s %s %s", v.name, v.visits, method, path, strings.Join(form, " ")), "%d %q", resp.StatusCode, body)
}
