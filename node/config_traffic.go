package node

import (
	"cmp"

	"github.com/sessnode/sessnode/wire"
)

// Traffic limits the load that clients and unauthenticated peers can put on a node. Zero fields select the defaults.
type Traffic struct {
	ConnsMax        int // ConnsMax limits incoming connections, including those from nodes. The default is 4096.
	HandshakesMax   int // HandshakesMax limits incoming handshakes per second; see wire.EndpointConfig. The default is 500.
	RequestsMax     int // RequestsMax limits the requests in flight; more are rejected as overload. The default is 65536.
	RequestsPerConn int // RequestsPerConn is the same limit for each client connection. The default is 8192.
}

func (t Traffic) withDefaults() Traffic {
	t.ConnsMax = cmp.Or(t.ConnsMax, wire.ConnsMax)
	t.HandshakesMax = cmp.Or(t.HandshakesMax, wire.HandshakesMax)
	t.RequestsMax = cmp.Or(t.RequestsMax, requestsMaxDefault)
	t.RequestsPerConn = cmp.Or(t.RequestsPerConn, requestsPerConnDefault)
	return t
}

// Defaults of Traffic; the others are those of package wire.
const (
	requestsMaxDefault     = 65536
	requestsPerConnDefault = 8192
)
