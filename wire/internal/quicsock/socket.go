package quicsock

import (
	"errors"
	"log/slog"
	"net"
	"sync/atomic"
	"syscall"

	"golang.org/x/net/ipv4"
)

// Socket adapts one socket. All methods are safe for concurrent use.
type Socket struct {
	raw  net.PacketConn // as given to New
	conn net.PacketConn // for quic-go
	log  *slog.Logger

	losses   losses
	backlog  backlog
	sources  sources
	received atomic.Bool           // a packet was read since the last check of Watch
	deaf     atomic.Pointer[error] // see Deaf
}

// New adapts c, which may be a system socket or a simulated one. The caller still closes c.
func New(c net.PacketConn, log *slog.Logger) *Socket {
	s := &Socket{raw: c, log: log}
	s.deaf.Store(&errUnchecked)
	s.backlog.queues = map[string]*queue{}
	s.backlog.send = func(b, _ []byte, to net.Addr) error {
		_, err := c.WriteTo(b, to)
		return err
	}
	s.conn = &plainConn{PacketConn: c, socket: s}
	if system, ok := c.(systemSocket); ok {
		if reader := batchReaderOf(c); reader != nil {
			local, _ := c.LocalAddr().(*net.UDPAddr)
			wildcard := choosesSource && local != nil && local.IP.IsUnspecified()
			send := senderOf(system)
			s.conn = &systemConn{systemSocket: system, reader: reader, send: send, wildcard: wildcard, socket: s}
			s.backlog.send = func(b, oob []byte, to net.Addr) error {
				address, _ := to.(*net.UDPAddr) // the system has refused it, so it is one
				return send(b, oob, address)
			}
		}
	}
	return s
}

// Conn returns the socket to give to quic-go.
func (s *Socket) Conn() net.PacketConn { return s.conn }

func (s *Socket) readFrom(b []byte) (int, net.Addr, error) {
	n, from, err := s.raw.ReadFrom(b)
	if err == nil {
		s.received.Store(true)
	}
	return n, from, err
}

// plainConn adapts a socket without control messages.
type plainConn struct {
	net.PacketConn
	socket *Socket
}

// ReadFrom waits for a packet.
func (c *plainConn) ReadFrom(b []byte) (int, net.Addr, error) { return c.socket.readFrom(b) }

// WriteTo sends or loses one packet.
func (c *plainConn) WriteTo(b []byte, to net.Addr) (int, error) {
	_, err := c.PacketConn.WriteTo(b, to)
	return c.socket.sent(b, nil, to, err)
}

// SetReadBuffer sets the size of the receive buffer, if the socket has one.
func (c *plainConn) SetReadBuffer(bytes int) error {
	if buffered, ok := c.PacketConn.(interface{ SetReadBuffer(int) error }); ok {
		return buffered.SetReadBuffer(bytes)
	}
	return errors.ErrUnsupported
}

// SetWriteBuffer sets the size of the send buffer, if the socket has one.
func (c *plainConn) SetWriteBuffer(bytes int) error {
	if buffered, ok := c.PacketConn.(interface{ SetWriteBuffer(int) error }); ok {
		return buffered.SetWriteBuffer(bytes)
	}
	return errors.ErrUnsupported
}

// systemSocket has the methods that quic-go needs for batches, segmentation offload and ECN.
type systemSocket interface {
	net.PacketConn
	syscall.Conn
	SetReadBuffer(int) error
	SetWriteBuffer(int) error
	ReadMsgUDP(b, oob []byte) (n, oobn, flags int, from *net.UDPAddr, err error)
	WriteMsgUDP(b, oob []byte, to *net.UDPAddr) (n, oobn int, err error)
}

type batchReader interface {
	ReadBatch(messages []ipv4.Message, flags int) (int, error)
}

// batchReaderOf returns the reader that quic-go would choose for c, or nil.
func batchReaderOf(c net.PacketConn) batchReader {
	switch c := c.(type) {
	case batchReader:
		return c
	case interface {
		net.Conn
		net.PacketConn
	}:
		return ipv4.NewPacketConn(c)
	}
	return nil
}

// sender sends one packet with control messages.
type sender func(b, oob []byte, to *net.UDPAddr) error

func standardSender(c systemSocket) sender {
	return func(b, oob []byte, to *net.UDPAddr) error {
		_, _, err := c.WriteMsgUDP(b, oob, to)
		return err
	}
}

// systemConn adapts a socket of the operating system.
type systemConn struct {
	systemSocket
	reader   batchReader
	send     sender
	wildcard bool // the source address of packets must be chosen
	socket   *Socket
}

// ReadBatch waits for packets.
func (c *systemConn) ReadBatch(messages []ipv4.Message, flags int) (int, error) {
	n, err := c.reader.ReadBatch(messages, flags)
	if err != nil {
		return 0, err
	}
	c.socket.received.Store(true)
	if c.wildcard {
		c.socket.sources.note(messages[:n])
	}
	return n, nil
}

// ReadFrom waits for a packet. quic-go calls it on systems on which it uses no control messages.
func (c *systemConn) ReadFrom(b []byte) (int, net.Addr, error) { return c.socket.readFrom(b) }

// WriteMsgUDP sends or loses one packet, or with segmentation offload several.
func (c *systemConn) WriteMsgUDP(b, oob []byte, to *net.UDPAddr) (n, oobn int, err error) {
	if c.wildcard && len(oob) == 0 && !isQUIC(b) {
		err = c.socket.sources.send(c.send, b, to)
	} else {
		err = c.send(b, oob, to)
	}
	if n, err = c.socket.sent(b, oob, to, err); err != nil {
		return 0, 0, err
	}
	return n, len(oob), nil
}

// WriteTo sends or loses one packet. quic-go calls it on systems on which it uses no control messages.
func (c *systemConn) WriteTo(b []byte, to net.Addr) (int, error) {
	_, err := c.systemSocket.WriteTo(b, to)
	return c.socket.sent(b, nil, to, err)
}
