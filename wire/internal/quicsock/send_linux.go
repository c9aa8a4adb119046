package quicsock

import (
	"net"
	"slices"
	"syscall"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

// senderOf returns a sender that fails with EAGAIN if the send buffer is full. net.UDPConn would wait, and with it every connection.
func senderOf(c systemSocket) sender {
	switch c := c.(type) {
	case interface {
		TryWrite(b, oob []byte, to *net.UDPAddr) error
	}: // The sockets of package udp have this method.
		return c.TryWrite
	case *net.UDPConn:
		batches := ipv4.NewPacketConn(c) // also sends IPv6
		return func(b, oob []byte, to *net.UDPAddr) error {
			_, err := batches.WriteBatch([]ipv4.Message{{Buffers: [][]byte{b}, OOB: oob, Addr: to}}, unix.MSG_DONTWAIT)
			return err
		}
	}
	return standardSender(c)
}

// refusesOffload reports whether a send failed because the device cannot segment it (udp(7), UDP_SEGMENT).
func refusesOffload(errno syscall.Errno, oob []byte) bool {
	if errno != unix.EIO {
		return false
	}
	messages, _ := unix.ParseSocketControlMessage(oob) // nil after an error
	return slices.ContainsFunc(messages, func(m unix.SocketControlMessage) bool {
		return m.Header.Level == unix.IPPROTO_UDP && m.Header.Type == unix.UDP_SEGMENT
	})
}
