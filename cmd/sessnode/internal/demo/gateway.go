package demo

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"time"

	"github.com/sessnode/sessnode/child"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/shop"
)

// ServePage serves the demo's page until ctx is done.
func ServePage(ctx context.Context, std *display.Streams, d *Cluster) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	g := newGateway(d, listener.Addr().String())
	server := &http.Server{Handler: g.handler(), ReadHeaderTimeout: 5 * time.Second, IdleTimeout: time.Minute}
	stopped := context.AfterFunc(ctx, func() { server.Close() })
	defer stopped()
	fmt.Fprintf(std.Out, "Open this in a browser; the page can kill and restart nodes:\n\n  http://%s/#%s\n\n", g.host, g.token)
	for _, s := range d.shops {
		fmt.Fprintf(std.Out, "%-7s %s/\n", s.Name, urlOf(s))
	}
	for _, n := range d.Nodes {
		fmt.Fprintf(std.Out, "%-7s %s   process %d\n", n.Name, n.Addr, n.PID())
	}
	fmt.Fprintf(std.Out, "\nIn another terminal: %s status -node %s\nCtrl-C stops everything.\n", std.ProgramName(), d.Nodes[0].Addr)
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// gateway is the HTTP entry point of the demo. It forwards requests to a random application server, like a load balancer
// without sticky sessions, and it can kill and start nodes.
//
// A request that kills or starts a node needs the token, which is in the fragment of the printed URL and so never in a
// request line. Its Origin must be the demo's own page, against cross-site requests. All requests must have the right Host,
// against DNS rebinding.
type gateway struct {
	demo  *Cluster
	host  string // host:port of the listener; requests must name it
	token string
	shops []http.Handler
}

func newGateway(d *Cluster, host string) *gateway {
	g := &gateway{demo: d, host: host, token: rand.Text()}
	for _, shop := range d.shops {
		target := &url.URL{Scheme: "http", Host: shop.Addr}
		g.shops = append(g.shops, &httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) {
				r.SetURL(target)
				r.Out.Host = r.In.Host // the shop's cookie is Secure depending on the host
			},
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
				http.Error(w, err.Error(), http.StatusBadGateway)
			},
		})
	}
	return g
}

func (g *gateway) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/", g.forward)
	mux.HandleFunc("/control/", http.NotFound)
	mux.HandleFunc("GET /control/nodes", g.list)
	mux.HandleFunc("POST /control/kill/{node}", g.guarded(g.onNode(kill)))
	mux.HandleFunc("POST /control/start/{node}", g.guarded(g.onNode((*child.Process).Start)))
	mux.HandleFunc("POST /control/restart", g.guarded(g.restart))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != g.host {
			http.Error(w, "This is "+g.host+".", http.StatusMisdirectedRequest)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// forward forwards a request to a random application server.
func (g *gateway) forward(w http.ResponseWriter, r *http.Request) {
	g.shops[mathrand.IntN(len(g.shops))].ServeHTTP(w, r)
}

// nodeResponse is a node in the JSON for the page.
type nodeResponse struct {
	Name string `json:"name"`
	PID  int    `json:"pid"` // 0: not running
}

// list returns the nodes and their process ids.
func (g *gateway) list(w http.ResponseWriter, _ *http.Request) {
	var list []nodeResponse
	for _, n := range g.demo.Nodes {
		list = append(list, nodeResponse{n.Name, n.PID()})
	}
	shop.WriteJSON(w, list)
}

// kill kills a node, which cannot fail.
func kill(n *child.Process) error {
	n.Kill()
	return nil
}

// restart kills all nodes at once and starts them again.
func (g *gateway) restart(w http.ResponseWriter, _ *http.Request) {
	g.demo.Nodes.Kill()
	writeOutcome(w, g.demo.Nodes.Start())
}

func writeOutcome(w http.ResponseWriter, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// onNode returns a handler for the node that the path names.
func (g *gateway) onNode(do func(*child.Process) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		n := g.demo.Nodes.Named(r.PathValue("node"))
		if n == nil {
			http.NotFound(w, r)
			return
		}
		writeOutcome(w, do(n))
	}
}

// guarded protects a handler that acts on nodes: only the demo's own page may call it.
func (g *gateway) guarded(do http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		token := r.Header.Get("X-Demo-Token")
		if r.Header.Get("Origin") != "http://"+g.host || subtle.ConstantTimeCompare([]byte(token), []byte(g.token)) != 1 {
			http.Error(w, "Open the address that 'sessnode demo' printed.", http.StatusForbidden)
			return
		}
		do(w, r)
	}
}
