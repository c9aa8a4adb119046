package remote

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/hostport"
	"github.com/sessnode/sessnode/internal/text/usertext"
	"github.com/sessnode/sessnode/wire"
)

// probeTimeout is longer than the two seconds after which /livez itself gives up.
const probeTimeout = 2500 * time.Millisecond

// nodeHost is the name in the certificate of every node, see wire.PKI.
const nodeHost = "node.sessnode"

// Probe requests a path of the admin listener and returns its text, or an error unless the status is 200.
func Probe(ctx context.Context, addr, path, token, authorities string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	scheme, transport := "http://", &http.Transport{DisableKeepAlives: true} // no proxy
	host, isSecure := strings.CutPrefix(addr, "https://")
	if isSecure {
		roots, err := readAuthorities(authorities)
		if err != nil {
			return "", err
		}
		scheme, transport.TLSClientConfig = "https://", &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots, ServerName: nodeHost}
	}
	host = hostport.WithPort(host, wire.PortDefault)
	if socket, ok := strings.CutPrefix(addr, "unix:"); ok {
		host = "localhost"
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+host+path, nil)
	if err != nil {
		return "", exit.Usagef("-admin %s: write host:port or unix:/path", addr)
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return "", fmt.Errorf("no answer at %s: %w", addr, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	if err != nil {
		return "", fmt.Errorf("read the response from %s: %w", addr, err)
	}
	text := strings.TrimSpace(string(body))
	if response.StatusCode != http.StatusOK {
		return "", &probeError{response.StatusCode, cmp.Or(text, response.Status)}
	}
	return text, nil
}

// probeError is an answer with another HTTP status than 200.
type probeError struct {
	status int
	text   string
}

// Error implements error.
func (e *probeError) Error() string { return e.text }

// readAuthorities reads the file of -tls-ca.
func readAuthorities(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, exit.Usagef("an https:// address needs the node's CA: name its certificate with -tls-ca")
	}
	text, err := usertext.ReadFile(file, 1<<20)
	if err != nil {
		return nil, exit.Configf("-tls-ca: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, exit.Configf("-tls-ca %s contains no PEM certificate: name the file with your CA's certificate", file)
	}
	return roots, nil
}
