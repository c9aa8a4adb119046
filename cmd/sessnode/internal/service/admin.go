package service

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"

	"github.com/sessnode/sessnode/admin"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/hostport"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/wire"
)

// NoAdmin is the value of -admin for no listener.
const NoAdmin = flagvalue.None

// tokenVariable is the environment variable that may hold the bearer token itself.
const tokenVariable = "SESSNODE_ADMIN_TOKEN"

// AdminFlags are the flags of the admin listener apart from its address.
type AdminFlags struct {
	tokenFile string
	pprof     bool
}

// Define registers the flags.
func (a *AdminFlags) Define(flags *flag.FlagSet) {
	a.DefineToken(flags)
	flags.BoolVar(&a.pprof, "admin-pprof", false, "also serve /debug/pprof/ on -admin")
}

// DefineToken registers the flag of the token alone.
func (a *AdminFlags) DefineToken(flags *flag.FlagSet) {
	flags.StringVar(&a.tokenFile, "admin-token-file", "", "`FILE` with the bearer token that -admin requires, at least 16 characters; or put the "+
		"token itself in "+tokenVariable)
}

// DefaultTokenFile names the file with the token, unless the environment has the token itself.
func (a *AdminFlags) DefaultTokenFile(file string) {
	if os.Getenv(tokenVariable) == "" {
		a.tokenFile = file
	}
}

// Config returns the access rules of the admin listener.
func (a *AdminFlags) Config(pki *wire.PKI) (admin.Config, error) {
	conf := admin.Config{Token: os.Getenv(tokenVariable), Pprof: a.pprof}
	if a.tokenFile != "" {
		var err error
		if conf.Token, err = secret.ReadFile("token file", a.tokenFile); err != nil {
			return conf, err
		}
	}
	if (a.tokenFile != "" || conf.Token != "") && len(conf.Token) < 16 {
		return conf, exit.Configf("the admin token is shorter than 16 characters: generate one with 'openssl rand -hex 16'")
	}
	if pki != nil {
		conf.TLS = pki.HTTPS(conf.Token != "")
	}
	return conf, nil
}

// OpenAdmin opens the admin listener of a node whose socket is bound, or returns nil for -admin none. The default is loopback with the
// node's port number, or a free port if that one is in use.
func OpenAdmin(given string, bound net.Addr, conf admin.Config, log *slog.Logger) (net.Listener, error) {
	if given == NoAdmin {
		return nil, nil
	}
	if err := CheckAdminAccess(given, conf); err != nil {
		return nil, err
	}
	addr := AdminAddress(given, bound.String())
	l, err := admin.Listen(addr, conf)
	if given == "" && errors.Is(err, admin.ErrTaken) {
		if l, err = admin.Listen(net.JoinHostPort(hostport.Host(addr), "0"), conf); err == nil {
			log.Warn("the admin listener's TCP port is in use: using another port", "taken", addr, "address", admin.Describe(l),
				"remedy", "free the port, or choose an address with -admin")
		}
	}
	switch {
	case errors.Is(err, admin.ErrTaken):
		return nil, fmt.Errorf("admin listener, TCP: %w: choose another with -admin, or -admin %s", err, NoAdmin)
	case err != nil:
		return nil, fmt.Errorf("admin listener: %w: choose another address with -admin, or -admin %s", err, NoAdmin)
	}
	return l, nil
}

// AdminAddress returns the address of the admin listener, for a value of -admin and the address that the node is bound to.
func AdminAddress(given, bound string) string {
	at, err := netip.ParseAddrPort(bound)
	switch {
	case given == NoAdmin:
		return given
	case given != "":
		return hostport.WithPort(given, hostport.Port(bound))
	case err != nil || !at.Addr().IsLoopback():
		return net.JoinHostPort("127.0.0.1", hostport.Port(bound))
	}
	return at.String()
}

// CheckAdmin returns an error if the value of -admin is not an address.
func CheckAdmin(given string) error {
	if given == "" || given == NoAdmin {
		return nil
	}
	_, _, err := parseListenAddress("-admin", given, wire.PortDefault)
	return err
}

// CheckAdminAccess returns an error if other machines could use the admin listener without a token or certificate.
func CheckAdminAccess(given string, conf admin.Config) error {
	if given == "" || given == NoAdmin || conf.Token != "" || conf.TLS != nil {
		return nil
	}
	addr, local, err := parseListenAddress("-admin", given, wire.PortDefault)
	if err != nil || local {
		return err
	}
	return exit.Configf("-admin %s can be reached from other machines: name a token with -admin-token-file, or certificates with -tls-cert, "+
		"-tls-key and -tls-ca, or write -admin 127.0.0.1:%s", given, hostport.Port(addr))
}

// ServeAdmin serves the state of a node or proxy until stop is called. l may be nil.
func ServeAdmin(l net.Listener, source admin.Source, conf admin.Config, log *slog.Logger) (stop func()) {
	if l == nil {
		return func() {}
	}
	return background.Go(context.Background(), func(ctx context.Context) { // owns the listener
		if err := admin.Serve(ctx, l, source, conf, log); err != nil {
			log.Error("admin listener failed", "error", err)
		}
	})
}
