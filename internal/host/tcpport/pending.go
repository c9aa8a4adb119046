package tcpport

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/sessnode/sessnode/internal/host/openfiles"
)

// PendingMax is the number of connections that a Pending holds, unless the process may open few files.
const PendingMax = 512

// Pending bounds connections that have not authenticated. When it is full, a new one evicts the oldest of the source that has most.
// Refusing the new one instead would let a few idle sockets lock everybody out. The zero value is empty, and safe for concurrent use.
type Pending struct {
	mu       sync.Mutex                // guards the fields below
	bySource map[netip.Prefix][]*entry // oldest first, never empty
	count    int                       // Invariant: count <= PendingMax
	added    uint64                    // numbers the entries
}

type entry struct {
	source netip.Prefix
	number uint64
	cancel context.CancelFunc
}

// Add counts a connection until done is called. The context ends with parent, or when the connection is evicted: the caller must
// then close the connection.
func (p *Pending) Add(parent context.Context, c net.Conn) (ctx context.Context, done func()) {
	ctx, cancel := context.WithCancel(parent)
	p.mu.Lock()
	defer p.mu.Unlock()
	for most := min(PendingMax, openfiles.PendingMax()); p.count >= most; {
		p.evict()
	}
	if p.bySource == nil {
		p.bySource = make(map[netip.Prefix][]*entry)
	}
	p.count++
	p.added++
	e := &entry{source: sourceOf(c.RemoteAddr()), number: p.added, cancel: cancel}
	p.bySource[e.source] = append(p.bySource[e.source], e)
	return ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.remove(e)
	}
}

// Evict evicts one connection, if there is one.
func (p *Pending) Evict() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.evict()
}

func (p *Pending) evict() {
	var most []*entry
	for _, all := range p.bySource {
		if len(all) > len(most) || len(all) == len(most) && all[0].number < most[0].number {
			most = all
		}
	}
	if most != nil {
		p.remove(most[0])
	}
}

func (p *Pending) remove(e *entry) {
	e.cancel()
	all := p.bySource[e.source]
	i := slices.Index(all, e)
	if i < 0 {
		return // evicted before
	}
	p.count--
	p.bySource[e.source] = slices.Delete(all, i, i+1)
	if len(all) == 1 {
		delete(p.bySource, e.source)
	}
}

// sourceOf returns an IPv4 address, or the /64 of an IPv6 address: one machine can use all of that.
func sourceOf(addr net.Addr) netip.Prefix {
	tcp, _ := addr.(*net.TCPAddr)
	ip := tcp.AddrPort().Addr().Unmap()
	source, _ := ip.Prefix(min(ip.BitLen(), 64)) // the length is valid
	return source
}
