package node

import (
	"context"
	"encoding/json"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/sessnode/sessnode/internal/sleep"
	"github.com/sessnode/sessnode/node/internal/linkhealth"
	"github.com/sessnode/sessnode/node/internal/probefilter"
	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/wire"
)

// To gossip, a firewall, a wrong advertised address and a stopped process all look like a dead member, but each has another remedy. A node
// therefore measures its links, and exchanges checks where there is no working link, so that its status can name the fault.

const (
	// networkTick is the tick of package linkhealth.
	networkTick = time.Second
	// checkMark starts a memberlist user message that holds a linkhealth.Check as JSON. Earlier releases ignore user messages.
	checkMark = 'c'
	// nonMembersMax limits the paths to nodes that send checks but are not members.
	nonMembersMax = 16
	// refusalWait is how long a silent port is probed. Linux sends each host one "port unreachable" per second, and any packet may use
	// it up.
	refusalWait = 3 * time.Second
)

// network is what a node knows of the network between the members. Node.mu guards it.
type network struct {
	meters   linkMeters
	paths    map[string]*path // paths is keyed by advertised address.
	problems []NetworkProblem // problems is the list as of the last tick. It is replaced, never changed.
	tooFar   string           // tooFar explains refused requests while the lease is too short, and is otherwise empty.
	probing  bool             // probing means that probeSilent is running.
}

func newNetwork() network { return network{meters: linkMeters{}, paths: map[string]*path{}} }

// path is the network path to a member, to a seed while this node is in no cluster, or to a node that sends checks.
type path struct {
	linkhealth.Path
	name     string         // name is empty for a seed that has sent no check.
	wanted   bool           // wanted means that the path leads to a member or a seed.
	ip       netip.AddrPort // ip is the advertised address, resolved.
	source   netip.AddrPort // source is where the peer's packets last came from.
	unlinked int            // unlinked counts the ticks during which gossip reported the peer alive but there was no connection.
	timedOut bool           // timedOut means that the last search there got no answer.
	port     portState
	// certificateFailed means that a dial has failed for the validity of a certificate since the last connection was made.
	certificateFailed bool
}

// portState is what probes of a silent address have shown.
type portState int

const (
	portUnknown portState = iota
	portSilent
	portRefuses // portRefuses means that the host is reachable, but no process listens.
)

// outgoingCheck is a check and where it goes.
type outgoingCheck struct {
	check  linkhealth.Check
	source netip.AddrPort // source is where the receiver's packets come from, or zero if that is unknown.
}

// watchNetwork measures the links, checks the paths that have no working one, and logs the problems, until the node is closed. It sends
// nothing while all links work. Close joins it.
func (n *Node) watchNetwork() {
	for sleep.For(n.ctx, networkTick) {
		if n.diskState.isHidden.Load() {
			continue
		}
		seeds := n.searchAddresses()
		n.mu.Lock()
		n.noteServing(n.cfg.Clock())
		n.tickMeters()
		checks := n.tickPaths(seeds)
		before := n.network.problems
		n.findNetworkProblems()
		after := n.network.problems
		n.mu.Unlock()
		n.sendChecks(checks)
		n.logNetworkProblems(before, after)
	}
}

// tickPaths updates the set of paths, and returns the checks to send. Node.mu is held.
func (n *Node) tickPaths(seeds []string) (checks []outgoingCheck) {
	links := n.wantPaths(seeds)
	var silent []string
	for addr, p := range n.network.paths {
		if !p.wanted && !p.Heard() {
			delete(n.network.paths, addr)
			continue
		}
		link, alive := links[addr]
		p.unlinked++
		if !alive || link != linkhealth.Down {
			p.unlinked = 0
		}
		if c, send := p.Tick(link); send {
			c.Name, c.From, c.To = n.self.Name, n.self.Addr, addr
			c.Answer = c.Answer || !p.wanted // otherwise two non-members would keep each other's paths forever
			checks = append(checks, outgoingCheck{c, p.source})
		}
		if p.Verdict() != linkhealth.Silent {
			p.port = portUnknown
		} else if p.port == portUnknown {
			silent = append(silent, addr)
		}
	}
	if len(silent) > 0 && !n.network.probing {
		n.network.probing = true
		n.tasks.Go(func() { n.probeSilent(silent) })
	}
	return checks
}

// wantPaths marks the paths to members and seeds. It returns the links to the live members, by address. Node.mu is held.
func (n *Node) wantPaths(seeds []string) map[string]linkhealth.Link {
	for _, p := range n.network.paths {
		p.wanted = false
	}
	want := func(addr string) *path {
		p := n.network.pathTo(addr)
		p.wanted = true
		return p
	}
	if n.core.Cluster() == 0 {
		for _, addr := range seeds {
			want(addr)
		}
	}
	for name, m := range n.members.known {
		if m.addr != "" && m.addr != n.self.Addr && name != n.self.Name {
			want(m.addr).name = name
		}
	}
	links := make(map[string]linkhealth.Link, len(n.members.alive))
	for _, m := range n.members.alive {
		if m.Boot == n.self.Boot {
			continue
		}
		p, c := want(m.Addr), n.peers.conns.to(m.Boot)
		p.name, links[m.Addr] = m.Name, linkhealth.Down
		if c == nil || !c.Responds() {
			continue
		}
		p.source, links[m.Addr] = addrPortOf(c.RemoteAddr().String()), linkhealth.Up
		if p.source != p.ip {
			links[m.Addr] = linkhealth.Elsewhere
		}
	}
	return links
}

// connected records a new connection. If the member's address is wrong, gossip may drop it before the next tick.
func (w *network) connected(m replica.Member, c *wire.Conn) {
	w.meters.opened(m.Name, c)
	p := w.pathTo(m.Addr)
	p.source, p.certificateFailed = addrPortOf(c.RemoteAddr().String()), false
}

func (w *network) pathTo(addr string) *path {
	if w.paths[addr] == nil {
		w.paths[addr] = &path{ip: addrPortOf(addr)}
	}
	return w.paths[addr]
}

// addrPortOf is zero for a host name.
func addrPortOf(addr string) netip.AddrPort {
	at, _ := netip.ParseAddrPort(addr) // zero after an error
	return netip.AddrPortFrom(at.Addr().Unmap(), at.Port())
}

// sendChecks sends each check to the advertised address, and a copy to the source of the receiver's packets if that is another.
func (n *Node) sendChecks(checks []outgoingCheck) {
	if len(checks) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(n.ctx, networkTick)
	defer cancel()
	for _, o := range checks {
		to := n.resolvePath(ctx, o.check.To, o.source)
		if !to.IsValid() {
			continue // a copy alone would tell the receiver that its address is wrong
		}
		n.sendCheck(o.check, to)
		if o.source.IsValid() && o.source != to {
			o.check.Via = o.source.String()
			n.sendCheck(o.check, o.source)
		}
	}
}

func (n *Node) sendCheck(c linkhealth.Check, to netip.AddrPort) {
	message := append([]byte{checkMark}, marshal(c)...)
	_ = n.gossip.list.SendToAddress(memberlist.Address{Addr: to.String()}, message) // An error is treated like a lost packet.
}

// resolvePath returns the IP address of an advertised address, and notes it in the path. Of several it prefers source. The result
// is zero if the name does not resolve.
func (n *Node) resolvePath(ctx context.Context, addr string, source netip.AddrPort) netip.AddrPort {
	to := addrPortOf(addr)
	host, port, err := net.SplitHostPort(addr)
	if to.IsValid() || err != nil {
		return to
	}
	found, _ := net.DefaultResolver.LookupHost(ctx, host) // none after an error
	for _, ip := range found {
		if at := addrPortOf(net.JoinHostPort(ip, port)); !to.IsValid() || at == source {
			to = at
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if p := n.network.paths[addr]; p != nil {
		p.ip = to
	}
	return to
}

// receiveCheck takes a decrypted gossip message, and reports whether it is a check. Memberlist would not pass on its source.
func (n *Node) receiveCheck(message []byte, from net.Addr) bool {
	if len(message) < 2 || message[0] != probefilter.UserMessage || message[1] != checkMark {
		return false
	}
	var c linkhealth.Check
	if json.Unmarshal(message[2:], &c) != nil || c.To != n.self.Addr || c.Name == n.self.Name {
		return true // meant for another node
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.network.paths[c.From] == nil && n.network.nonMembers() >= nonMembersMax {
		return true
	}
	p := n.network.pathTo(c.From)
	p.name, p.source = c.Name, addrPortOf(from.String())
	p.Receive(c, p.source != p.ip)
	return true
}

func (w *network) nonMembers() (count int) {
	for _, p := range w.paths {
		count += oneIf(!p.wanted)
	}
	return count
}

// noteSearch records how a search at an address has ended. Memberlist keeps only the text of errors.
func (n *Node) noteSearch(addr string, err error) {
	n.noteDial(addr, err)
	n.mu.Lock()
	defer n.mu.Unlock()
	if p := n.network.paths[addr]; p != nil {
		p.timedOut = err != nil &&
			(strings.Contains(err.Error(), wire.ErrPeerSilent.Error()) || strings.Contains(err.Error(), context.DeadlineExceeded.Error()))
	}
}

// noteDial records it if a dial has failed for the validity of a certificate.
func (n *Node) noteDial(addr string, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if p := n.network.paths[addr]; p != nil && err != nil && strings.Contains(err.Error(), wire.ErrClock.Error()) {
		p.certificateFailed = true
	}
}

// probeSilent finds the silent addresses at which the host is up and only the process is gone. Close joins it.
func (n *Node) probeSilent(addrs []string) {
	var refuses map[string]bool
	if n.cfg.PacketConn == nil { // simulated networks have no ports
		refuses = refusingPorts(n.ctx, addrs, refusalWait)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.network.probing = false
	for _, addr := range addrs {
		if p := n.network.paths[addr]; p != nil {
			p.port = portSilent
			if refuses[addr] {
				p.port = portRefuses
			}
		}
	}
}
