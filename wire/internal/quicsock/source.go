package quicsock

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// PreferSource sets the source address of packets that are not QUIC, for peers that have not sent one themselves. It applies to a socket
// with a wildcard address on Linux, and only while the machine has that address.
func (s *Socket) PreferSource(ip netip.Addr) {
	s.sources.mu.Lock()
	defer s.sources.mu.Unlock()
	s.sources.preferred = ip.Unmap()
}

// sources chooses the source address of packets that are not QUIC. The kernel would take that of the route, and a stateful firewall or NAT
// drops a reply from another address than the one that was dialed.
type sources struct {
	mu        sync.Mutex // guards the fields below
	preferred netip.Addr
	dialed    map[netip.AddrPort]netip.Addr // by peer: where its last packet arrived; cleared at addressesMax
}

// isQUIC is quic-go's test: one of the first two bits is set.
func isQUIC(packet []byte) bool { return len(packet) > 0 && packet[0] >= 0x40 }

func peerOf(a *net.UDPAddr) netip.AddrPort {
	return netip.AddrPortFrom(a.AddrPort().Addr().Unmap().WithZone(""), uint16(a.Port))
}

// note prepares the replies to received packets.
func (s *sources) note(messages []ipv4.Message) {
	for i := range messages {
		m := &messages[i]
		local := takeArrival(m.OOB[:m.NN])
		if from, ok := m.Addr.(*net.UDPAddr); ok && local.IsValid() && !isQUIC(m.Buffers[0][:m.N]) {
			s.remember(peerOf(from), local)
		}
	}
}

func (s *sources) remember(peer netip.AddrPort, local netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dialed == nil || len(s.dialed) == addressesMax {
		s.dialed = map[netip.AddrPort]netip.Addr{}
	}
	s.dialed[peer] = local
}

// control returns the control message with the source address for a peer, or nil.
func (s *sources) control(peer netip.AddrPort) []byte {
	s.mu.Lock()
	source, known := s.dialed[peer]
	if !known {
		source = s.preferred
	}
	s.mu.Unlock()
	switch {
	case source.Is4() && peer.Addr().Is4():
		return (&ipv4.ControlMessage{Src: source.AsSlice()}).Marshal()
	case source.Is6() && peer.Addr().Is6():
		return (&ipv6.ControlMessage{Src: source.AsSlice()}).Marshal()
	}
	return nil
}

// send sends a packet from the chosen address, or from the kernel's choice if the machine does not have it: it may have vanished, or
// belong to a NAT. Linux then fails with ENETUNREACH for IPv4 and with EINVAL for IPv6.
func (s *sources) send(send sender, b []byte, to *net.UDPAddr) error {
	if oob := s.control(peerOf(to)); oob != nil {
		if err := send(b, oob, to); !errors.Is(err, syscall.ENETUNREACH) && !errors.Is(err, syscall.EINVAL) {
			return err
		}
	}
	return send(b, nil, to)
}
