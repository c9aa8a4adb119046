package node

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"

	"github.com/sessnode/sessnode/node/internal/seeds"
	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/store"
)

// The cluster id keeps unrelated clusters from merging when an address is reused or mistyped. Nodes that belong together can still get
// different ids, if they bootstrap while they cannot reach each other. Their join lists tell the two cases apart.

// ownCluster returns the cluster id that other members must have: the current one, else the one being joined, else the saved one.
// Node.mu is held.
func (n *Node) ownCluster() uint64 {
	return cmp.Or(n.core.Cluster(), n.members.joining, n.members.lastCluster)
}

// admitCluster commits a node without a cluster to the cluster of the first member it accepts, so that it cannot bridge two clusters.
// Node.mu is held.
func (n *Node) admitCluster(cluster uint64) {
	n.members.joining = cmp.Or(n.members.joining, cluster)
}

// followCluster replaces the saved cluster id with that of a peer that bootstrapped this node's cluster again without knowing the id.
// It applies only while this node is in no cluster. Node.mu is held.
func (n *Node) followCluster(peer meta) {
	saved := n.members.lastCluster
	if n.core.Cluster() != 0 || n.members.joining != 0 || saved == 0 || peer.cluster == 0 || peer.cluster == saved || !n.isRelated(peer) {
		return
	}
	n.log.Warn("the cluster was bootstrapped again with a new id: joining it", "cluster", fmt.Sprintf("%016x", peer.cluster),
		"remembered", fmt.Sprintf("%016x", saved), "by", peer.name)
	n.members.lastCluster = peer.cluster
	n.core.Remember(peer.cluster)
}

// mergeClusters adopts the id of a larger running cluster with the same join list; between equal sizes the lower id wins. The two were
// bootstrapped while they could not reach each other, and now merge like the sides of a network partition. own and other are their
// live members. Node.mu is held.
func (n *Node) mergeClusters(own, other []meta) {
	id, theirs := n.core.Cluster(), other[0].cluster
	own = slices.DeleteFunc(slices.Clone(own), func(m meta) bool { return m.boot == n.self.Boot || n.isElsewhere(m) })
	size := len(own) + 1
	staysBehind := func(m meta) bool { return m.settings.join != n.members.joinDigest }
	switch {
	case id == 0, theirs == 0, id == theirs: // There are not two clusters.
		return
	case size > len(other), size == len(other) && id < theirs: // This cluster wins.
		return
	case !slices.ContainsFunc(other, n.sharesJoinList), slices.ContainsFunc(own, staysBehind):
		return
	}
	n.log.Warn("the nodes in -join bootstrapped two clusters: merging this one into the other", "cluster", fmt.Sprintf("%016x", theirs),
		"former", fmt.Sprintf("%016x", id))
	n.core.MergeInto(theirs)
}

// noteClusterOf marks a live member that is announced with another cluster id. Say that A, B and C have each bootstrapped a cluster. A
// takes the id of B, while B takes that of C. A refuses B's announcement, so it would list B under its former id for good, and neither
// would accept the other's connections. The mark makes A search for B again, which repeats the merge. Node.mu is held.
func (n *Node) noteClusterOf(peer meta) {
	if n.hasOtherID(peer) && n.isLive(peer) {
		n.members.strayed[peer.addr] = true
	}
}

// isLive reports whether an incarnation is a live member already. Node.mu is held.
func (n *Node) isLive(peer meta) bool {
	return slices.ContainsFunc(n.members.alive, func(m replica.Member) bool { return m.Boot == peer.boot })
}

// isElsewhere reports whether a live member may be in another cluster, as happens while clusters merge. Node.mu is held.
func (n *Node) isElsewhere(m meta) bool { return n.hasOtherID(m) || n.members.strayed[m.addr] }

func (n *Node) hasOtherID(m meta) bool { return m.cluster != 0 && m.cluster != n.ownCluster() }

// isRelated reports whether a peer belongs in the same cluster as this node, whatever their cluster ids. Unrelated clusters often
// use the same names, for their nodes and in their join lists, so this node's own list must have led to the peer. After a change of that
// list a known name is not enough. Node.mu is held.
func (n *Node) isRelated(peer meta) bool {
	known, met := n.members.known[peer.name]
	isSameJoin := n.members.lastJoinDigest == 0 || n.members.lastJoinDigest == n.members.joinDigest
	isFormerMember := met && (isSameJoin || known.addr == peer.addr) && n.couldAdmit(peer)
	return n.members.leads.leadTo(peer) && (isFormerMember || n.sharesJoinList(peer))
}

// sharesJoinList reports whether a peer has the same join list as this node, and the list names both. A single misconfigured list
// cannot cause that. Node.mu is held.
func (n *Node) sharesJoinList(peer meta) bool {
	if peer.settings.join != n.members.joinDigest || !n.couldAdmit(peer) {
		return false
	}
	if allNumeric(n.cfg.Join) { // each digest includes an address of its node
		return len(n.cfg.Join) > 0
	}
	listed := n.seeds.Current()
	_, err := netip.ParseAddrPort(peer.addr) // an advertised host name cannot be compared
	return slices.ContainsFunc(listed, n.isOwn) && (err != nil || slices.Contains(listed, peer.addr))
}

// couldAdmit reports whether a peer could be a member if its cluster id matched. Node.mu is held.
func (n *Node) couldAdmit(peer meta) bool {
	return peer.name != n.self.Name && peer.slots == n.cfg.Slots && n.checkSettings(peer.legacyDigest, peer.settings) == nil
}

// digestJoin returns an order-independent hash of Config.Join. A list of IP addresses may omit the node itself.
func (n *Node) digestJoin() uint64 {
	list := slices.Clone(n.cfg.Join)
	if allNumeric(list) && !slices.ContainsFunc(list, n.isOwn) {
		list = append(list, n.self.Addr)
	}
	slices.Sort(list)
	h := fnv.New64a()
	fmt.Fprint(h, slices.Compact(list))
	return h.Sum64()
}

func allNumeric(addrs []string) bool {
	return !slices.ContainsFunc(addrs, func(a string) bool { return !seeds.IsNumeric(a) })
}

// otherClusterRemedy says what to do about a node of another cluster in Config.Join.
func (n *Node) otherClusterRemedy() string {
	const remedy = "correct -join; or, to merge the two, restart the nodes of both with one -join list that names them all"
	const discard = remedy + "; or, to join without this node's sessions, "
	_, isArchived := n.cfg.Store.(store.Archived)
	switch path := n.cfg.statePath(); {
	case isArchived: // the archive has the id too
		return remedy
	case n.cfg.Store != nil && path != "":
		return discard + "remove " + path + " and give it an empty -disk"
	case n.cfg.Store != nil:
		return discard + "give it an empty -disk"
	case path != "":
		return discard + "remove " + path
	}
	return remedy
}
