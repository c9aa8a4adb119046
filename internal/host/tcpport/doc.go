// Package tcpport lets a node and its admin listener have the same TCP port number. A connection whose TLS ClientHello offers the
// node's protocol goes to the node, any other to the admin listener, and neither gets one that was made to an address on which it
// does not listen. The package also bounds the connections that have not authenticated yet. It does not decrypt anything.
package tcpport
