package redistls

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
)

// Client makes one TLS connection, and explains its failure.
type Client struct {
	options     Options
	host        string
	roots       *x509.CertPool  // roots is nil for those of the system.
	certificate tls.Certificate // certificate is empty if the URL names none.

	hasAnswered       bool // hasAnswered means that the server has shown its certificate, and so speaks TLS.
	wantedCertificate bool // wantedCertificate means that the server has asked for ours.
}

// NewClient reads the files that the options name. host is the name or IP address that the server's certificate must have.
func NewClient(o Options, host string) (*Client, error) {
	c := &Client{options: o, host: host}
	var err error
	if o.caFile != "" {
		if c.roots, err = systemRootsWith(o.caFile); err != nil {
			return nil, fmt.Errorf("ssl_ca_certs: %w", err)
		}
	}
	if o.certFile != "" {
		if c.certificate, err = tls.LoadX509KeyPair(o.certFile, cmp.Or(o.keyFile, o.certFile)); err != nil {
			return nil, fmt.Errorf("%w: ssl_certfile must name a certificate and ssl_keyfile its key, both in PEM and not encrypted", err)
		}
	}
	return c, nil
}

// Handshake starts TLS on a connection. After an error, the caller still has to close conn.
func (c *Client) Handshake(ctx context.Context, conn net.Conn) (net.Conn, error) {
	secured := tls.Client(conn, &tls.Config{
		ServerName: c.host,
		// The check of crypto/tls cannot leave out only the name, so verify replaces it.
		InsecureSkipVerify: true,
		VerifyConnection:   c.verify,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			c.wantedCertificate = true
			return &c.certificate, nil
		},
	})
	switch err := secured.HandshakeContext(ctx); {
	case err == nil:
		return secured, nil
	case errors.Is(err, context.Canceled):
		return nil, err
	case !c.hasAnswered: // Without TLS, Redis takes the handshake for the start of a command, and waits for the rest.
		return nil, fmt.Errorf("the TLS handshake failed: %w; if this port has no TLS, write redis:// instead of rediss://", err)
	default:
		return nil, c.Explain(err)
	}
}

// Explain adds a remedy to the error of a connection that broke before its first reply. In TLS 1.3, that is how a client learns that the
// server has refused its certificate, and a reset of the connection may overtake the alert that says so.
func (c *Client) Explain(err error) error {
	switch {
	case !c.wantedCertificate:
		return err
	case c.options.certFile == "":
		return fmt.Errorf("%w; it asks for a client certificate: add ssl_certfile=FILE&ssl_keyfile=FILE to the URL's parameters", err)
	}
	return fmt.Errorf("%w; it may have refused the client certificate: ssl_certfile must name a valid one from an authority in Redis's "+
		"tls-ca-cert-file", err)
}

// verify checks the server's certificate, as far as the options ask for that.
func (c *Client) verify(state tls.ConnectionState) error {
	c.hasAnswered = true
	if c.options.anyCertificate {
		return nil
	}
	leaf, intermediates := state.PeerCertificates[0], x509.NewCertPool() // On a client, crypto/tls guarantees a certificate.
	for _, certificate := range state.PeerCertificates[1:] {
		intermediates.AddCert(certificate)
	}
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: c.roots, Intermediates: intermediates}); err != nil {
		if _, isInvalid := errors.AsType[x509.CertificateInvalidError](err); isInvalid {
			return fmt.Errorf("%w; replace the certificate, or add ssl_cert_reqs=none to the URL's parameters to go without verification", err)
		}
		return fmt.Errorf("%w; add ssl_ca_certs=FILE to the URL's parameters, with the certificate of the authority, or ssl_cert_reqs=none to go "+
			"without verification", err)
	}
	if err := leaf.VerifyHostname(c.host); err != nil && !c.options.anyName {
		return fmt.Errorf("%w; use a host name that the certificate has, or add ssl_check_hostname=false to the URL's parameters", err)
	}
	return nil
}

// systemRootsWith returns the system's authorities and those in a file, because redis-py trusts both.
func systemRootsWith(file string) (*x509.CertPool, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	roots, err := x509.SystemCertPool()
	if err != nil { // The file is enough on a system without authorities.
		roots = x509.NewCertPool()
	}
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%q has no certificate in PEM", file)
	}
	return roots, nil
}
