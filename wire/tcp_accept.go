package wire

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"time"

	"github.com/sessnode/sessnode/internal/host/openfiles"
	"github.com/sessnode/sessnode/internal/host/tcpport"
)

// portTries limits the search for a port number that is free for both UDP and TCP.
const portTries = 8

// openSockets opens the UDP socket and, on a node, the TCP listener on the same address. A node works without the listener, which is
// then nil.
func openSockets(conf *EndpointConfig) (*net.UDPConn, net.Listener, error) {
	_, port, _ := net.SplitHostPort(conf.Address) // openSocket reports an invalid address
	for try := 1; ; try++ {
		socket, err := openSocket(conf)
		if err != nil || conf.Role != RoleNode || !conf.TCP || checkLoopback(conf.Key, socket.LocalAddr()) != nil {
			return socket, nil, err // newEndpoint refuses the development key
		}
		listener, err := tcpport.Listen(tcpport.Node, socket.LocalAddr().String())
		if err == nil {
			return socket, listener, nil
		}
		if anyPort := port == "" || port == "0"; !anyPort || try == portTries {
			conf.Logger.Warn("cannot listen on TCP: clients can connect over QUIC (UDP) only", "error", err,
				"remedy", "free the TCP port or choose another port number, then restart the node")
			return socket, nil, nil
		}
		_ = socket.Close() // nothing was sent
	}
}

// listenTCP starts the accept loop of a TCP listener, which Close closes.
func (e *Endpoint) listenTCP(listener net.Listener) {
	conf := e.creds.Server()
	conf.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		if !e.allowHandshake(time.Now()) {
			return nil, ErrBusy // the dialer gets alertInternal
		}
		if !openfiles.Native.Take() {
			return nil, ErrBusy // A Go client then uses QUIC, which needs no descriptor.
		}
		openfiles.Native.Release()
		return nil, nil
	}
	e.tcpListener = listener
	openfiles.Native.LogLowered(e.conf.Logger, e.conf.ConnsMax)
	e.tasks.Go(func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return // the listener is closed
			}
			ctx, done := e.tcpHandshakes.Add(e.ctx, c)
			e.tasks.Go(func() { e.serveTCP(ctx, done, c, conf) })
		}
	})
}

// serveTCP admits or refuses a connection. It counts as pending until done is called; if ctx ends before, it is dropped.
func (e *Endpoint) serveTCP(ctx context.Context, done func(), accepted net.Conn, conf *tls.Config) {
	defer done()
	ctx, cancel := context.WithTimeoutCause(ctx, e.conf.HandshakeTimeout, ErrPeerSilent)
	defer cancel()
	socket, under := prepare(accepted)
	secure := tls.Server(under, conf)
	var peer Peer
	if err := during(ctx, socket, func() (err error) {
		if peer, err = e.handshake(secure, under); err != nil {
			awaitClose(socket)
		}
		return err
	}); err != nil {
		e.conf.Logger.Debug("handshake failed", "peer", socket.RemoteAddr().String(), "error", err) // any host can cause this
		_ = socket.Close()                                                                          // the handshake error is more useful
		return
	}
	t := newTCPConn(socket, secure)
	t.pings.isNode = true
	if err := during(ctx, socket, func() error { return e.admitTCP(t, peer) }); err != nil {
		level := slog.LevelDebug
		if errors.Is(err, ErrProtocol) || errors.Is(err, ErrRole) {
			level = slog.LevelInfo
		}
		e.conf.Logger.Log(context.Background(), level, "connection refused", "peer", socket.RemoteAddr().String(), "error", err)
		_ = t.CloseWithError(codeOf(err), err.Error()) // always nil
		t.run()
		return
	}
	done()
	e.tasks.Go(t.run)
	e.offer(newTCPLanes(e, t, peer))
}

// awaitClose gives the peer time to read a TLS alert; see closeTimeout.
func awaitClose(socket net.Conn) {
	if socket.SetReadDeadline(time.Now().Add(closeTimeout)) == nil {
		_, _ = io.CopyN(io.Discard, socket, handshakeSizeMax) // the result does not matter
	}
}

// admitTCP reads the dialer's first chunk, and answers it if the dialer is admitted.
func (e *Endpoint) admitTCP(t *tcpConn, peer Peer) error {
	if peer.Role == RoleNode {
		return fmt.Errorf("%w: nodes connect over QUIC", ErrRole)
	}
	if err := t.open(&e.conf); err != nil {
		return err
	}
	if !openfiles.Native.Take() {
		return ErrFull
	}
	context.AfterFunc(t.Context(), openfiles.Native.Release)
	if err := e.register(t, true); err != nil {
		return err
	}
	return t.write(openChunk(len(t.streams), e.conf.IdleTimeout))
}
