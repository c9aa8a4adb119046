// Package distance puts servers on loopback at a distance from their clients, and measures that distance.
//
// A server listens on 127.0.0.1, and its clients use another address, which is routed to a TUN device. A relay process holds each packet of
// that device for half the round trip, swaps its source and destination, and hands it back to the kernel. The server thus sees its client
// at the far address too, and its replies take the same way. TCP handshakes, acknowledgements and UDP are all delayed, without the kernel's
// netem module.
//
// The package owns the relay process, whose device and route vanish with it. It is meant for a network namespace of its own.
package distance
