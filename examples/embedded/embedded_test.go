package main

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/cookiejar"
	"testing"
	"time"

	"github.com/sessnode/sessnode/internal/harness/testenv"
	"go.uber.org/goleak"

	"github.com/sessnode/sessnode/node"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(testenv.GossipProbe)) }

// A single process serves sessions at once, and exits when ctx is done.
func TestServe(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		done <- serve(ctx, listener, node.Config{Listen: "127.0.0.1:0", Slots: 16, Log: slog.New(slog.DiscardHandler)})
	}()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Jar: jar, Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for _, want := range []string{"visit 1\n", "visit 2\n"} {
		resp, err := browser.Get("http://" + listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if string(body) != want || err != nil {
			t.Errorf("page = %d %q, %v, want %q", resp.StatusCode, body, err, want)
		}
	}
	stop()
	if err := <-done; err != nil {
		t.Errorf("serve = %v", err)
	}
}
