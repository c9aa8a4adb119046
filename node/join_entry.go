package node

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/replica"
)

// A node enters a cluster only through its own Config.Join or its saved state. Say that A and B miss their member C, and keep calling at
// its address, which N of another cluster with the same key has got since. If N accepted that call, its own cluster would follow it, and
// each cluster would serve the sessions of the other.
//
// So a node takes a cluster id only from the member list of a node that has answered its own call at an address in Config.Join. A first
// node, whose Config.Join names no other, has nobody to call, and takes the id of a caller. That caller's Config.Join must name it: at an
// address that a node only remembers, it talks to nobody but a node with its own cluster id. Gossip packets also go to the addresses of
// dead members, so a new node, which has no id to compare, is admitted only from a search's member list.

var (
	errUninvited = errors.New("this node's -join has not led to its cluster")
	errHearsay   = errors.New("it has no cluster id, and no search has met it")
	errStranger  = errors.New("the node there is not of the cluster that " + otherID)
)

// leads is where searches have led this node. Each table is emptied at knownMax entries, and later searches fill it again. Node.mu guards it.
type leads struct {
	nodes    map[string]replica.Member // nodes has the node that answered last at each address in Config.Join.
	clusters map[uint64]bool           // clusters has the ids in the member lists of those nodes.
	newNodes map[replica.Boot]bool     // newNodes has the nodes without an id in the member lists that were accepted.
}

func newLeads() leads {
	return leads{nodes: map[string]replica.Member{}, clusters: map[uint64]bool{}, newNodes: map[replica.Boot]bool{}}
}

// putBounded adds an entry to a table of leads.
func putBounded[K comparable, V any](table map[K]V, key K, value V) {
	if _, has := table[key]; !has && len(table) >= knownMax {
		clear(table)
	}
	table[key] = value
}

// hasReached reports whether an incarnation has answered at an address in Config.Join.
func (l *leads) hasReached(peer meta) bool {
	for _, m := range l.nodes {
		if m.Boot == peer.boot {
			return true
		}
	}
	return false
}

// leadTo reports whether Config.Join has led to a peer, or to its cluster.
func (l *leads) leadTo(peer meta) bool {
	return l.clusters[peer.clusterOrSaved()] || l.hasReached(peer)
}

// clusterOrSaved returns the id of a node's cluster, else its saved one. It is zero for a new node.
func (m meta) clusterOrSaved() uint64 { return cmp.Or(m.cluster, m.settings.lastCluster) }

// checkAnswer returns an error if a search must not exchange member lists with the node that has answered at an address.
func (n *Node) checkAnswer(addr string, peer meta) error {
	isListed := slices.Contains(n.seeds.Current(), addr)
	n.mu.Lock()
	defer n.mu.Unlock()
	own := n.ownCluster()
	switch {
	case peer.boot == n.self.Boot:
	case isListed:
		putBounded(n.members.leads.nodes, addr, peer.member())
	case own == 0 || peer.clusterOrSaved() != own:
		return errStranger
	}
	return nil
}

// noteClusters records the cluster ids of the live nodes in a search's exchange, if this node may still take one. Node.mu is held.
func (n *Node) noteClusters(peers []meta) {
	l := &n.members.leads
	mayTakeID := n.core.Cluster() == 0 && (n.isFirst() || slices.ContainsFunc(peers, l.hasReached))
	if !mayTakeID {
		return
	}
	for _, m := range peers {
		if id := m.clusterOrSaved(); id != 0 {
			putBounded(l.clusters, id, true)
		}
	}
}

// noteNewNodes records the nodes without an id in a search's member list, which this node has accepted.
func (n *Node) noteNewNodes(peers []meta) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, m := range peers {
		if m.clusterOrSaved() == 0 {
			putBounded(n.members.leads.newNodes, m.boot, true)
		}
	}
}

// checkHearsay returns an error if a peer has no cluster id, and is known only from gossip.
func (n *Node) checkHearsay(peer meta) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if peer.clusterOrSaved() == 0 && !n.members.leads.newNodes[peer.boot] && !n.isLive(peer) {
		return errHearsay
	}
	return nil
}

// checkEntry returns an error if a peer would bring this new node into a cluster that its Config.Join has not led to. New nodes admit
// each other, because either may be the only one that names the other. Node.mu is held.
func (n *Node) checkEntry(peer meta) error {
	id := peer.clusterOrSaved()
	if n.ownCluster() == 0 && id != 0 && !n.members.leads.leadTo(peer) {
		return fmt.Errorf("%w, %016x", errUninvited, id)
	}
	return nil
}

// isFirst reports whether Config.Join names no other node. A name that does not resolve may stand for others.
func (n *Node) isFirst() bool {
	isOther := func(addr string) bool { return !n.isOwn(addr) }
	mayNameOthers := func(seed string) bool {
		found := n.seeds.Addresses(seed)
		return len(found) == 0 || slices.ContainsFunc(found, isOther)
	}
	return len(n.seeds.Unresolved()) == 0 && !slices.ContainsFunc(n.cfg.Join, mayNameOthers)
}
