// Package quicsock stands between a UDP socket and quic-go, and makes up for what that assumes of the network:
//
//   - quic-go ends a connection at the first failed send. Here a packet that the system refuses is a lost packet, which is counted and
//     logged, and no send waits for room in the buffer. The last such packets are sent when the system takes packets again.
//   - On a socket with a wildcard address, quic-go chooses the source address of its own replies only, and ties them to an interface.
//     Here other packets get a source address too, and the routing table chooses the interface.
//   - A socket may deliver nothing without any error. Socket.Watch notices that.
//
// The package owns no socket and does not parse QUIC.
package quicsock
