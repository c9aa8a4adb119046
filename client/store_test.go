package client_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/node"
)

func TestWrapperThatHidesTheApplicationGetsAWarning(t *testing.T) {
	hiding := struct{ client.Store }{&client.Client{}}
	for _, test := range []struct {
		store client.Store
		app   string
		want  int
	}{
		{hiding, "", 1},
		{hiding, "shop", 0},
		{traced{&client.Client{}}, "", 0},
		{&node.Node{}, "", 0},
		{clienttest.NewStore(), "", 0},
	} {
		var log strings.Builder
		_, err := client.ManagerConfig{Store: test.store, App: test.app, Log: slog.New(slog.NewTextHandler(&log, nil))}.Build()
		must(t, err)
		if got := strings.Count(log.String(), "level=WARN"); got != test.want {
			t.Errorf("a %T with App %q got %d warnings, want %d: %s", test.store, test.app, got, test.want, &log)
		}
	}
}
