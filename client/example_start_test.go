package client_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"time"

	"github.com/sessnode/sessnode/client"
)

// A shopping cart that survives the failure of the node that holds it.
func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	c, err := client.Dial(ctx, client.Config{Nodes: []string{"127.0.0.1:7946"}, App: "shop"})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	sessions := client.NewManager(c, client.Cookie{Name: "sid"}) // secure defaults

	mux := http.NewServeMux()
	mux.HandleFunc("POST /cart", addToCart)
	log.Fatal(http.ListenAndServe("127.0.0.1:8080", sessions.Wrap(mux)))
}

func addToCart(w http.ResponseWriter, r *http.Request) {
	s := client.FromContext(r.Context())
	n, err := client.Get[int](s, "items")
	if err != nil {
		http.Error(w, "please try again", http.StatusInternalServerError)
		return
	}
	if err := client.Set(s, "items", n+1); err != nil {
		http.Error(w, "please try again", http.StatusInternalServerError)
		return
	}
	fmt.Fprintf(w, "%d items", n+1)
}
