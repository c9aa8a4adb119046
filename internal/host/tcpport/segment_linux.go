package tcpport

import "syscall"

// segmentMax is the largest TCP payload, in bytes. Packets then have at most 1,228 bytes over IPv4, as QUIC's have. By default Linux
// learns of a smaller MTU only by ICMP, and a connection stalls where that is filtered.
const segmentMax = 1188

// limitSegments sets the maximum segment size of a socket that will listen. Accepted connections inherit it and announce it, so it
// holds in both directions.
func limitSegments(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, segmentMax) // the socket works without it
	})
}
