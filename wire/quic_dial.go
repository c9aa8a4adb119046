package wire

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/sessnode/sessnode/wire/internal/quicsock"
)

// dialQUIC connects over QUIC and returns when the node has admitted the connection.
func (e *Endpoint) dialQUIC(ctx context.Context, addr net.Addr) (*Conn, error) {
	var qc *quic.Conn
	var err error
	if e.portPerDial {
		qc, err = e.dialFromNewPort(ctx, addr)
	} else {
		qc, err = e.dialFrom(ctx, e.transport, e.socket, addr)
	}
	if err != nil {
		return nil, err
	}
	if err := e.register(qc, false); err != nil {
		_ = qc.CloseWithError(codeStopping, err.Error()) // always nil
		return nil, err
	}
	c, err := e.openLanes(ctx, qc)
	if err != nil {
		_ = qc.CloseWithError(codeClosed, "dial canceled") // always nil
		return nil, err
	}
	return c, nil
}

// dialFrom makes the QUIC handshake, with a transport on the given socket.
func (e *Endpoint) dialFrom(ctx context.Context, transport *quic.Transport, socket *quicsock.Socket, addr net.Addr) (*quic.Conn, error) {
	began := time.Now()
	qc, err := transport.Dial(ctx, addr, e.dialTLS, e.conf.quicConfig(e.conf.Lanes))
	if err != nil {
		return nil, withUnsent(explain(err), socket.LossTo(addr, began))
	}
	return qc, nil
}

// openLanes opens the lanes in the order of their numbers and waits until the node has echoed the header of lane 0.
func (e *Endpoint) openLanes(ctx context.Context, qc *quic.Conn) (*Conn, error) {
	peer, err := e.creds.Peer(qc.ConnectionState().TLS)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, e.conf.HandshakeTimeout)
	defer cancel()
	var streams []*quic.Stream
	for i := range e.conf.Lanes {
		s, err := openLane(qc, header{kind: kindLane, lane: i, lanes: e.conf.Lanes})
		if err != nil {
			return nil, closeReason(qc, fmt.Errorf("open lane %d: %w", i, err))
		}
		streams = append(streams, s)
	}
	h, err := readHeaderContext(ctx, streams[0])
	if err != nil {
		return nil, closeReason(qc, err)
	}
	if h.kind != kindLane || h.lanes != len(streams) {
		return nil, fmt.Errorf("%w: answer on lane 0 names %d lanes", ErrProtocol, h.lanes)
	}
	return newQUICLanes(e, qc, peer, streams), nil
}

func openLane(qc *quic.Conn, h header) (*quic.Stream, error) {
	s, err := qc.OpenStream()
	if err != nil {
		return nil, err
	}
	_, err = s.Write(h.encode())
	return s, err
}

// closeReason returns why the connection has ended, or err if it has not. A closed connection makes its streams fail, and their
// errors do not say why.
func closeReason(qc *quic.Conn, err error) error {
	if qc.Context().Err() != nil {
		return cause(qc.Context())
	}
	return explain(err)
}
