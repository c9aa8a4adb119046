package hostport

import (
	"net"
	"net/netip"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/node"
	"github.com/sessnode/sessnode/wire"
)

// WithPort adds port to an address without one: node1 becomes node1:7946, and ::1 becomes [::1]:7946. Text that is not an address is
// returned unchanged.
func WithPort(addr, port string) string {
	full, err := wire.FullAddress(addr, port)
	if err != nil || strings.HasPrefix(addr, node.SRVPrefix) {
		return addr
	}
	return full
}

// Port returns the port of an address, or "" if it has none.
func Port(addr string) string {
	_, port, _ := net.SplitHostPort(addr) // The port is empty after an error.
	return port
}

// Host returns the host of an address.
func Host(addr string) string {
	host, _, _ := net.SplitHostPort(addr) // valid: the node listens on it
	return host
}

// CutPort returns an address without its port.
func CutPort(addr string) string { return addr[:max(0, strings.LastIndexByte(addr, ':'))] }

// CheckPort rejects invalid port numbers. node.Config.Validate checks the rest of an address.
func CheckPort(flag, addr string) error {
	_, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil
	}
	if _, err := net.LookupPort("udp", port); err != nil {
		return exit.Configf("%s %s: there is no port %q: choose a number from 0 to 65535", flag, addr, port)
	}
	return nil
}

// IsLoopback reports whether only this machine can reach the address.
func IsLoopback(addr string) bool {
	host, _, _ := net.SplitHostPort(addr) // Validate has checked the address
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}
