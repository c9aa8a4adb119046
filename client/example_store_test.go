package client_test

import (
	"context"
	"log"
	"net/http"
	"runtime/trace"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/replica"
)

// traced embeds the client, and not the interface client.Store, so that it keeps all of the client's other methods.
type traced struct{ *client.Client }

func (t traced) Load(ctx context.Context, l *replica.Load) (replica.Result, error) {
	defer trace.StartRegion(ctx, "load session").End()
	return t.Client.Load(ctx, l)
}

func (t traced) Commit(ctx context.Context, c *replica.Commit) (replica.Result, error) {
	defer trace.StartRegion(ctx, "commit session").End()
	return t.Client.Commit(ctx, c)
}

// A wrapper traces each load and commit.
func ExampleStore() {
	c, err := client.Dial(context.Background(), client.Config{Nodes: []string{"127.0.0.1:7946"}, App: "shop"})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	sessions := client.NewManager(traced{c}, client.Cookie{Name: "sid"})
	http.Handle("POST /cart", sessions.Wrap(http.HandlerFunc(addToCart)))
}
