package main

import (
	"context"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/chaoscmd"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
)

func chaosCommand(std *display.Streams) *ffcli.Command {
	return &ffcli.Command{
		Name:       "chaos",
		ShortUsage: "sessnode chaos COMMAND [flags]",
		ShortHelp:  "inject faults into a real cluster and check what its clients observed",
		LongHelp: `'chaos app' tests your own application through crashes and network partitions. 'chaos run' does that with sessnode's
workloads, and checks its guarantees. 'chaos lab' keeps a cluster running so that you can inject faults by hand.
See docs/guide/chaos-testing.md.

EXAMPLES
  sessnode chaos run -duration 60s -seed 7 -out /tmp/chaos
  sessnode chaos lab              and then in another terminal:
  sessnode chaos cut a,b c,d,e
  sessnode chaos show
  sessnode chaos heal`,
		FlagSet:     cli.NewFlags("chaos"),
		Subcommands: chaoscmd.All(std),
		Exec: func(_ context.Context, args []string) error {
			if len(args) == 0 {
				return exit.Usagef("name a subcommand, such as app, run or lab: see 'sessnode chaos -h'")
			}
			return exit.Usagef("unknown command %q: see 'sessnode chaos -h'", args[0])
		},
	}
}
