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
	"github.com/sessnode/sessnode/cmd/sessnode/internal/hostport"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/wire"
)

// NoAdmin is the value of -admin for no listener.
const NoAdmin = "none"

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
	addr := hostport.WithPort(given, hostport.Port(bound.String()))
	switch given {
	case NoAdmin:
		return nil, nil
	case "":
		addr = adminDefault(bound)
	}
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
	case errors.Is(err, admin.ErrAddress):
		return nil, fmt.Errorf("-admin: %w, with -admin-token-file or -tls-cert, -tls-key and -tls-ca", err)
	case err != nil:
		return nil, fmt.Errorf("admin listener: %w: choose another address with -admin, or -admin %s", err, NoAdmin)
	}
	return l, nil
}

// adminDefault is the default address of the admin listener of a node bound to the given one.
func adminDefault(bound net.Addr) string {
	at, err := netip.ParseAddrPort(bound.String())
	if err != nil || !at.Addr().IsLoopback() {
		return net.JoinHostPort("127.0.0.1", fmt.Sprint(at.Port()))
	}
	return at.String()
}

// ServeAdmin serves the state of a node or proxy until stop is called. l may be nil.
func ServeAdmin(l net.Listener, source admin.Source, conf admin.Config, log *slog.Logger) (stop func()) {
	if l == nil {
		return func() {}
	}
	return InBackground(func(ctx context.Context) { // owns the listener
		if err := admin.Serve(ctx, l, source, conf, log); err != nil {
			log.Error("admin listener failed", "error", err)
		}
	})
}
