package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// keygen returns a Secret with a new cluster key or, for a Secret with one, with the key of the application shop.
func keygen(t *testing.T, from map[string]string) map[string]string {
	t.Helper()
	c := exec.Command(*sessnode, "keygen")
	if from != nil {
		c.Args, c.Env = append(c.Args, "-client", "-app=shop"), []string{"SESSNODE_KEY=" + from["sessnode-key"]}
	}
	key, err := c.Output()
	must(t, err)
	return map[string]string{"sessnode-key": string(key)}
}

// authority issues certificates.
type authority struct {
	t           *testing.T
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	a := &authority{t: t}
	a.certificate, a.key = a.sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: "CA"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	})
	return a
}

// sign completes and signs a certificate. The first one signs itself.
func (a *authority) sign(c *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(a.t, err)
	c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	parent, signer := a.certificate, a.key
	if parent == nil {
		parent, signer = c, key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, key.Public(), signer)
	must(a.t, err)
	c, err = x509.ParseCertificate(der)
	must(a.t, err)
	return c, key
}

// issue returns a Secret like those of cert-manager, for a host name and, unless it is empty, a role.
func (a *authority) issue(name, role string) map[string]string {
	c := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if role != "" {
		c.URIs = []*url.URL{{Scheme: "sessnode", Opaque: role}}
	}
	c, key := a.sign(c)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(a.t, err)
	text := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	return map[string]string{
		"tls.crt": text("CERTIFICATE", c.Raw), "tls.key": text("PRIVATE KEY", der), "ca.crt": text("CERTIFICATE", a.certificate.Raw),
	}
}

// startPostgres runs PostgreSQL on the hub, with the certificate and the password of a Secret, until the test ends.
func startPostgres(n *network, secret map[string]string) {
	t := n.t
	t.Helper()
	initdb, err := exec.LookPath("initdb")
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb"); len(found) > 0 { // the pattern is valid
		initdb, err = found[len(found)-1], nil
	}
	must(t, err)
	const nobody = 65534 // PostgreSQL refuses root
	dir, err := os.MkdirTemp("", "postgres")
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	must(t, os.Chown(dir, nobody, nobody))
	for name, text := range secret {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		must(t, os.Chown(filepath.Join(dir, name), nobody, nobody))
	}
	var log strings.Builder
	command := func(program string, args ...string) *exec.Cmd {
		c := exec.Command("ip", append([]string{
			"netns", "exec", n.hub.space, "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--pdeathsig=QUIT",
			filepath.Join(filepath.Dir(initdb), program), "-D", dir + "/data",
		}, args...)...)
		c.Dir, c.Stdout, c.Stderr = dir, &log, &log
		return c
	}
	create := command("initdb", "--username=sessnode", "--pwfile=password", "--auth=scram-sha-256", "--no-sync", "--no-locale")
	if err := create.Run(); err != nil {
		t.Fatalf("initdb: %v: %s", err, &log)
	}
	must(t, os.WriteFile(dir+"/data/pg_hba.conf", []byte("hostssl all all all scram-sha-256\n"), 0o600))
	server := command("postgres", "--listen_addresses="+n.hub.addr, "--unix_socket_directories=", "--fsync=off",
		"--ssl=on", "--ssl_cert_file="+dir+"/tls.crt", "--ssl_key_file="+dir+"/tls.key")
	must(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Signal(syscall.SIGQUIT) // it may have failed
		if err := server.Wait(); t.Failed() {
			t.Logf("PostgreSQL: %v\n%s", err, &log)
		}
	})
	eventually(t, "PostgreSQL", func() error {
		return exec.Command("ip", "netns", "exec", n.hub.space, filepath.Join(filepath.Dir(initdb), "pg_isready"), "--host="+n.hub.addr).Run()
	})
}
