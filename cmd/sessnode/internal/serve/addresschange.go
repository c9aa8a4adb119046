package serve

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/node"
)

const (
	// addressCheckEvery is the time between two checks that the machine still has the advertised address.
	addressCheckEvery = 2 * time.Second
	// addressGoneMin is how long the address must be gone before the node restarts with the new one.
	addressGoneMin = 5 * time.Second
)

// awaitAddressChange returns true once the machine has lost the advertised address and reaches the other members from
// another one, and false if ctx is done first. A node that is the only member keeps its address, and with it its sessions.
func awaitAddressChange(ctx context.Context, n *node.Node, conf node.Config) bool {
	var since time.Time // start of the current outage of the address
	for range background.Every(ctx, addressCheckEvery) {
		switch s := n.Status(); {
		case hasAddress(s.Address) || len(s.Members)+len(s.Missing) == 1 || !hasNewAddress(ctx, conf, s.Address):
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= addressGoneMin:
			return true
		}
	}
	return false
}

// hasNewAddress reports whether this machine reaches the other members from an address other than addr.
func hasNewAddress(ctx context.Context, conf node.Config, addr string) bool {
	conf.Advertise = ""
	now, err := advertiseAddress(ctx, conf, false)
	return err == nil && now != "" && now != addr
}

// hasAddress reports whether a network interface of this machine has the address.
func hasAddress(addr string) bool {
	at, err := netip.ParseAddrPort(addr)
	if err != nil {
		return true // a host name: the other members resolve it
	}
	all, err := net.InterfaceAddrs()
	return err != nil || slices.ContainsFunc(all, func(a net.Addr) bool {
		prefix, err := netip.ParsePrefix(a.String())
		return err == nil && prefix.Addr().Unmap() == at.Addr()
	})
}
