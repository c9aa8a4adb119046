package main

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"time"
)

// useExpiringCertificate restarts a node with a certificate that has one of its 90 days left.
func useExpiringCertificate(ctx context.Context, st *stage) error {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{NotBefore: time.Now().AddDate(0, 0, -89), NotAfter: time.Now().AddDate(0, 0, 1)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return err
	}
	key, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return err
	}
	file, n := filepath.Join(st.dir, "redis.pem"), st.nodes[0]
	both := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	n.Args = append(n.Args, "-redis-tls-cert", file, "-redis-tls-key", file)
	return cmp.Or(os.WriteFile(file, both, 0o600), st.replace(ctx, 0, n.Binary), st.scrape(ctx, 20))
}
