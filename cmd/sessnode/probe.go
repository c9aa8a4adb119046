package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strconv"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/service"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/settings"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/sidecar"
	"github.com/sessnode/sessnode/node"
)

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
			answer, err := remote.Probe(ctx, *addr, "/"+args[0]+"z", token, *authorities)
			asked()
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(std.Out, answer)
			return err
		},
	}
}
