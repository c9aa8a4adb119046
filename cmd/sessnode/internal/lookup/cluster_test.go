package lookup

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sessnode/sessnode/chaos/simnet"
	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/node"
	"github.com/sessnode/sessnode/redis"
	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/wire"
)

// cluster is three nodes on a simulated network, with a fake clock. Each serves the Redis API, where the password is the application.
type cluster struct {
	t       *testing.T
	network *simnet.Network
	addrs   []string
	nodes   []*node.Node
	doors   []*door
	clients int
}

var quiet = slog.New(slog.DiscardHandler)

func numeric(_ context.Context, addr string) ([]net.Addr, error) {
	a, err := net.ResolveUDPAddr("udp", addr)
	return []net.Addr{a}, err
}

func inCluster(t *testing.T, test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{
			t: t, network: simnet.New(simnet.Config{Seed: 1, Latency: 200 * time.Microsecond}),
			addrs: []string{"10.0.0.1:7946", "10.0.0.2:7946", "10.0.0.3:7946"},
		}
		var running sync.WaitGroup
		t.Cleanup(func() {
			for _, n := range c.nodes {
				_ = n.Close()
			}
			running.Wait()
			_ = c.network.Close()
			time.Sleep(time.Minute) // memberlist does not join its probes
		})
		for i, addr := range c.addrs {
			n, err := node.New(node.Config{
				Name: fmt.Sprint("n", i+1), PacketConn: c.listen(addr), Join: c.addrs, Expect: len(c.addrs), Resolve: numeric,
				Clock: node.SteadyClock(), Log: quiet, Slots: 16,
			})
			c.must(err)
			d := &door{conns: make(chan net.Conn), closed: make(chan struct{})}
			server := redis.New(redis.Config{Store: n, Log: quiet, Authenticate: func(_, app string) (string, error) { return app, nil }})
			running.Go(func() { _ = n.Run(context.Background()) })
			running.Go(func() { _ = server.Serve(t.Context(), d) })
			c.nodes, c.doors = append(c.nodes, n), append(c.doors, d)
		}
		time.Sleep(10 * time.Second)
		test(t, c)
	})
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) listen(addr string) net.PacketConn {
	conn, err := c.network.Listen(addr)
	c.must(err)
	return conn
}

// finder returns a Finder with the cluster key, on the host of the second node.
func (c *cluster) finder(app string) *Finder { return c.finderWith(app, wire.DevelopmentKey()) }

func (c *cluster) finderWith(app string, key wire.Key) *Finder {
	c.clients++
	dialed, err := client.Dial(c.t.Context(), client.Config{
		Nodes: c.addrs[1:], App: app, Key: key, PacketConn: c.listen(fmt.Sprint("10.0.0.2:", 9000+c.clients)), Resolve: numeric, Log: quiet,
	})
	c.must(err)
	c.t.Cleanup(func() { _ = dialed.Close() })
	time.Sleep(time.Second)
	return New(dialed, Scope{App: app, Database: AnyDatabase, Patience: 5 * time.Second})
}

// redis sends inline commands to a node over one connection, and returns the replies as words.
func (c *cluster) redis(node int, app string, commands ...string) string {
	ours, theirs := net.Pipe()
	defer ours.Close()
	c.doors[node].conns <- theirs
	go fmt.Fprintf(ours, "AUTH %s\r\n%s\r\nQUIT\r\n", app, strings.Join(commands, "\r\n"))
	replies, err := io.ReadAll(ours)
	c.must(err)
	words := strings.Fields(string(replies))
	return strings.Join(words[1:len(words)-1], " ")
}

// create creates a session, or gives an existing one a user.
func (c *cluster) create(app, id, user string) {
	c.t.Helper()
	commit := replica.Commit{Key: replica.Key{App: app, ID: id}, Changes: []replica.Change{{Name: replica.AttrPrincipal, Value: []byte(user)}}}
	_, err := c.nodes[0].Load(c.t.Context(), &replica.Load{Key: commit.Key})
	commit.Create = err != nil
	_, err = c.nodes[0].Commit(c.t.Context(), &commit)
	c.must(err)
}

// door is a listener for connections in memory.
type door struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (d *door) Accept() (net.Conn, error) {
	select {
	case conn := <-d.conns:
		return conn, nil
	case <-d.closed:
		return nil, net.ErrClosed
	}
}

func (d *door) Close() error {
	d.once.Do(func() { close(d.closed) })
	return nil
}

func (d *door) Addr() net.Addr { return &net.TCPAddr{} }
