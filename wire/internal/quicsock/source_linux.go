package quicsock

import (
	"net/netip"

	"golang.org/x/sys/unix"
)

const choosesSource = true

// takeArrival returns the address at which a packet arrived, from the control messages that quic-go has turned on (ip(7), ipv6(7)).
//
// It also clears their interface, unless the address is link-local. quic-go would send the connection's packets through that interface
// for good, even if the route to the peer uses another one.
func takeArrival(oob []byte) (local netip.Addr) {
	for len(oob) >= unix.SizeofCmsghdr {
		h, body, rest, err := unix.ParseOneSocketControlMessage(oob)
		if err != nil {
			break
		}
		var index []byte
		switch {
		case h.Level == unix.IPPROTO_IP && h.Type == unix.IP_PKTINFO && len(body) == unix.SizeofInet4Pktinfo:
			local, index = netip.AddrFrom4([4]byte(body[8:])), body[:4]
		case h.Level == unix.IPPROTO_IPV6 && h.Type == unix.IPV6_PKTINFO && len(body) == unix.SizeofInet6Pktinfo:
			local, index = netip.AddrFrom16([16]byte(body)).Unmap(), body[16:]
		}
		if !local.IsLinkLocalUnicast() {
			clear(index)
		}
		oob = rest
	}
	return local
}
