package stand

import (
	"context"
	"net"
	"strings"

	"github.com/sessnode/sessnode/bench/peers/load"
	"github.com/sessnode/sessnode/child"
)

// Shop is the first argument of a process that is an application server with a node in it; the others are its name, the
// address of HTTP, that of the node, and those of all nodes.
const Shop = "shop"

// shops is three application servers.
type shops struct {
	*sessnode
	addrs []string // of HTTP
}

func newShops(opt Options) (Stand, error) {
	opt.Sessnode = opt.Peers
	nodes, err := newSessnode(opt, false)
	if err != nil {
		return nil, err
	}
	s := &shops{sessnode: nodes}
	s.addrs, err = child.FreeAddrs(len(s.Nodes))
	if err != nil {
		return nil, err
	}
	for i, p := range s.Nodes {
		p.Args = []string{Shop, p.Name, s.addrs[i], p.Addr, strings.Join(s.Nodes.Addrs(), ",")}
	}
	return s, nil
}

// Begin implements Stand.
func (s *shops) Begin(ctx context.Context) error {
	if err := s.Nodes.Start(); err != nil {
		return err
	}
	return s.Nodes.Await(ctx, startLimit, func() error { return answering(s.addrs) })
}

// answering reports the first address at which nobody takes a connection.
func answering(addrs []string) error {
	for _, addr := range addrs {
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			return err
		}
		_ = conn.Close() // nothing was sent
	}
	return nil
}

// Generator implements Stand.
func (s *shops) Generator(int) load.Setup {
	return load.Setup{Product: "http", Addrs: s.addrs}
}
