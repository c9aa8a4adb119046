package node

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/sessnode/sessnode/node/internal/seeds"
)

// SRVPrefix marks an entry of Config.Join that names SRV records, as in srv+_sessnode._udp.example.org.
const SRVPrefix = seeds.SRVPrefix

// Names resolves the names in Config.Join. *net.Resolver implements it.
type Names interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
}

// lookUpAtStart bounds New's wait for the first lookups.
const lookUpAtStart = 2 * time.Second

// listedOthers counts the other nodes in Config.Join, for the quorums. A host name counts as one node. Without Config.Expect, a name
// that resolves to several nodes is an error, because their number may change.
func (n *Node) listedOthers() (int, error) {
	count := 0
	for _, seed := range n.cfg.Join {
		found := n.seeds.Addresses(seed) // empty if it does not resolve yet, which counts as another node
		own := slices.ContainsFunc(found, n.isOwn)
		if !own {
			count++
		}
		if seeds.IsNumeric(seed) || strings.HasPrefix(seed, SRVPrefix) {
			continue
		}
		several := max(countByFamily(slices.DeleteFunc(slices.Clone(found), n.isOwn)))
		if own {
			several++
		}
		if several > 1 && n.cfg.Expect == 0 && n.members.lastCluster == 0 {
			return 0, fmt.Errorf("%w: %s resolves to %d nodes: set expect to the number that bootstrap the cluster", ErrConfig, seed, several)
		}
	}
	return count, nil
}

// countByFamily counts IPv4 and IPv6 addresses: one machine may have an address of each family.
func countByFamily(addrs []string) (v4, v6 int) {
	for _, a := range addrs {
		if at, err := netip.ParseAddrPort(a); err == nil && at.Addr().Is4() {
			v4++
		} else {
			v6++
		}
	}
	return v4, v6
}

// searchAddresses lists where missing members may be: the addresses in Config.Join and those of known members, except forgotten
// ones and those at which a live member answers.
func (n *Node) searchAddresses() []string {
	all := n.seeds.All()
	found := map[string]bool{}
	for _, m := range n.gossip.alive() {
		found[m.addr] = true
	}
	n.mu.Lock()
	for _, a := range n.members.known {
		all = append(all, a.addr)
	}
	maps.Copy(found, n.members.forgotten)
	maps.Copy(found, n.members.answered)
	n.mu.Unlock()
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(a string) bool { return a == "" || found[a] || n.isOwn(a) })
}
