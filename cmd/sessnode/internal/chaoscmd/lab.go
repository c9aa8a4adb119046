package chaoscmd

import (
	"context"
	"fmt"
	"io"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/chaos"
	"github.com/sessnode/sessnode/chaos/control"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
)

func chaosLabCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("lab")
	var o chaos.KeepOptions
	flags.IntVar(&o.Nodes, "nodes", 5, "`number` of nodes")
	flags.IntVar(&o.Zones, "zones", 0, "`number` of zones, zone-1 and so on, into which the nodes are put in turn; 0 for none")
	defineNetwork(flags, &o.Network)
	flags.StringVar(&o.Dir, "keep", "", "new `DIR` for the nodes' logs and the key, which is kept (default a temporary one)")
	flags.StringVar(&o.Name, "lab", control.DefaultName, "`NAME` of this lab, if there are several")
	flags.BoolVar(&o.Discs, "disks", false, "nodes keep their sessions on disks, as needed for blackout, powercut and disk faults such as full-disk")
	cli.DefineFormer(flags, "discs", "disks")
	flags.BoolVar(&o.Archive, "archive", false, "nodes have disks and an archive, as needed for disaster and away-archive")
	flags.StringVar(&o.Binary, "binary", "", "`FILE` with the sessnode binary that the nodes run (default this one)")
	return &ffcli.Command{
		Name:       "lab",
		ShortUsage: "sessnode chaos lab [-nodes 5] [-network auto] [-keep DIR] [-lab NAME]",
		ShortHelp:  "run a cluster into which you inject faults from another terminal",
		LongHelp: `The lab starts nodes with default settings and prints their addresses and key file, which applications on this machine
can use. Until Ctrl-C, it logs each fault and how the nodes see the cluster.

EXAMPLE
  sessnode chaos lab -nodes 5
and in another terminal, as the same user:
  sessnode chaos cut a,b c,d,e
  eval "$(sessnode chaos show -env)" && sessnode status -node $NODE_A
  sessnode chaos heal`,
		FlagSet: flags,
		Exec: cli.WithoutArguments(func(ctx context.Context) error {
			return chaosLab(ctx, std, o)
		}),
	}
}

// chaosLab keeps a lab running until it is interrupted. A closed terminal or pipe ends it too, so that no process stays
// behind.
func chaosLab(ctx context.Context, std *display.Streams, o chaos.KeepOptions) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	o.Say = func(format string, args ...any) {
		fmt.Fprintf(std.Out, time.Now().Format(time.TimeOnly)+"  "+format+"\n", args...)
	}
	o.Ready = func(s chaos.Shown) { printReady(std, &s) }
	return explainChaos(chaos.Keep(ctx, o))
}

// printReady prints the addresses of the nodes and the commands for them.
func printReady(std *display.Streams, s *chaos.Shown) {
	_ = printNodes(std.Out, s) // if the reader is gone, SIGPIPE or SIGHUP ends the lab
	which := ""
	if s.Name != control.DefaultName {
		which = " -lab " + s.Name
	}
	fmt.Fprintf(std.Out, `
In another terminal, as the same user:
  %[1]s chaos cut%[2]s %[6]s      also: pull c, loss a 10%%, delay a 20ms, pause c, kill c; see -h for more
  %[1]s chaos show%[2]s
  %[1]s chaos heal%[2]s
  eval "$(%[1]s chaos show%[2]s -env)" && %[1]s status -node $NODE_A
An application on this machine:
  nodes     %[3]s
  key file  %[4]s
  logs      %[5]s
Ctrl-C stops everything.
`, std.ProgramName(), which, strings.Join(s.Addresses(), ","), display.Escape(s.KeyFile), display.Escape(s.Dir), halves(s.Nodes))

}

// halves splits the nodes into the two arguments of an example for chaos cut.
func halves(nodes []chaos.ShownNode) string {
	var all []string
	for i := range nodes {
		all = append(all, nodes[i].Short)
	}
	return strings.Join(all[:len(all)/2], ",") + " " + strings.Join(all[len(all)/2:], ",")
}

// printNodes prints the nodes of a lab as a table.
func printNodes(w io.Writer, s *chaos.Shown) error {
	t := display.NewTable(w)
	t.Row("NODE", "SHORT", "ADDRESS", "PROCESS", "PRIMARY", "BACKUP", "STATE")
	for i := range s.Nodes {
		n := &s.Nodes[i]
		primary, backup := "-", "-"
		if n.Answers {
			primary, backup = strconv.Itoa(n.Primary), strconv.Itoa(n.Backup)
		}
		t.Row(n.Name, n.Short, n.Address, process(n), primary, backup, n.Sight(len(s.Nodes)))
	}
	return t.Flush()
}

// process returns a node's process id, or "-" if it is not running.
func process(n *chaos.ShownNode) string {
	if n.PID == 0 {
		return "-"
	}
	return fmt.Sprint(n.PID)
}
