package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/hostport"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/service"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/settings"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/sidecar"
	"github.com/sessnode/sessnode/internal/text/usertext"
	"github.com/sessnode/sessnode/node"
	"github.com/sessnode/sessnode/wire"
)

// probeTimeout is longer than the two seconds after which /livez itself gives up.
const probeTimeout = 2500 * time.Millisecond

// nodeHost is the name in the certificate of every node, see wire.PKI.
const nodeHost = "node.sessnode"

func probeCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("probe")
	addr := flags.String("admin", node.ListenDefault, "`ADDRESS` of the node's admin listener: TCP, https://host:port, or unix:/path")
	authorities := flags.String("tls-ca", "", "`FILE` with the PEM certificates of the CAs to trust, for an https:// address")
	var access service.AdminFlags
	access.DefineTokens(flags)
	settings.DefineLocal(flags, func(local settings.Local) {
		bind, _ := local.Node()
		if local.Value("node") != "" { // the settings of a proxy
			bind = net.JoinHostPort("127.0.0.1", strconv.Itoa(sidecar.AdminPort))
		}
		own := service.AdminAddress(local.Value("admin"), cmp.Or(bind, node.ListenDefault))
		if !cli.IsGiven(flags, "admin") || *addr == local.Value("admin") {
			*addr = own
		}
		if *addr == own {
			access.DefaultTokenFiles(flags, local.File)
		}
	})
	return &ffcli.Command{
		Name:       "probe",
		ShortUsage: "sessnode probe [flags] ready | live",
		ShortHelp:  "run a readiness or liveness check against the local node",
		LongHelp: `The command requests /readyz or /livez from the admin listener, for health checks in containers without curl. It exits
with 0 if the check passes, with 1 and the reason if it fails, and with 4 if there is no answer. A node with your own
certificates uses TLS if its admin listener is reachable beyond loopback: then write https:// before the address.
If the command has both tokens, it sends the read-only one.

EXAMPLE
  sessnode probe ready
  sessnode probe -admin unix:/run/sessnode/admin.sock live`,
		FlagSet: flags,
		Options: []ff.Option{cli.FromEnvironment()},
		Exec: func(ctx context.Context, args []string) error {
			if len(args) != 1 || args[0] != "ready" && args[0] != "live" {
				return exit.Usagef("name the check: sessnode probe ready, or sessnode probe live")
			}
			if *addr == service.NoAdmin {
				return exit.Configf("-admin none: a node without an admin listener cannot be probed")
			}
			token, err := access.ProbeToken()
			if err != nil {
				return err
			}
			asked := std.Waiting("asking " + *addr)
			answer, err := probe(ctx, *addr, "/"+args[0]+"z", token, *authorities)
			asked()
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(std.Out, answer)
			return err
		},
	}
}

// probe requests a path of the admin listener and returns its text, or an error unless the status is 200.
func probe(ctx context.Context, addr, path, token, authorities string) (string, error) {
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
		return "", errors.New(cmp.Or(text, response.Status))
	}
	return text, nil
}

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
