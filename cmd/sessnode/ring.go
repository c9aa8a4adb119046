package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/ring"
)

func ringCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("ring")
	var scenario ring.Scenario
	var conf ring.Config
	flags.IntVar(&scenario.Members, "members", 3, "`number` of nodes before the change; they are called node-01, node-02, …")
	flags.IntVar(&scenario.Zones, "zones", 0, "`number` of zones, to which the nodes are assigned round-robin; 0 for none")
	flags.StringVar(&scenario.Leave, "leave", "", "`NAME` of the node that leaves")
	flags.StringVar(&scenario.Join, "join", "", "`NAME` of a node that joins")
	flags.IntVar(&conf.Slots, "slots", ring.DefaultSlots, "`number` of slots")
	flags.IntVar(&conf.Backups, "backups", 1, "`number` of backups of each slot")
	asJSON := flags.Bool("json", false, "print JSON, with every slot that moves")
	return &ffcli.Command{
		Name:       "ring",
		ShortUsage: "sessnode ring -members N -leave NAME | -join NAME [flags]",
		ShortHelp:  "preview which slots move when a node joins or leaves; needs no cluster",
		LongHelp: `EXAMPLE
  sessnode ring -members 30 -leave node-07
  sessnode ring -members 12 -join node-13 -backups 2 -zones 3 -json`,
		FlagSet: flags,
		Exec: cli.WithoutArguments(func(context.Context) error {
			change, err := ring.Preview(conf, scenario)
			if err != nil {
				return exit.WithRemedy(err, ring.ErrNoChange, "name one with -leave or -join")
			}
			if *asJSON {
				return display.PrintJSON(std.Out, change)
			}
			return printChange(std.Out, change, 1+conf.Backups)
		}),
	}
}

// printChange prints a change of membership as text.
func printChange(w io.Writer, c ring.Change, copies int) error {
	t := display.NewTable(w)
	t.Row("members", fmt.Sprintf("%d → %d%s%s", c.MembersBefore, c.MembersAfter, listed(", leaves: ", c.Left), listed(", joins: ", c.Joined)))
	t.Row("slots", fmt.Sprintf("%d, with %s each", c.Slots, display.Count(min(copies, c.MembersAfter), "copy")))
	t.Row("copies moved", fmt.Sprintf("%d of %d; the minimum is %d", c.CopiesMoved, c.Slots*min(copies, c.MembersAfter), c.CopiesMovedMinimum))
	t.Row("primaries moved", c.PrimariesMoved)
	t.Row("heirs with a copy", fmt.Sprintf("%.1f %%", 100*c.HeirsWithCopy))
	t.Row("busiest over mean", fmt.Sprintf("%.2f", c.LoadMaxOverMean))
	t.Section("MEMBER", "ZONE", "PRIMARY", "", "COPIES", "", "RECEIVES")
	for _, m := range c.Members {
		t.Row(m.Name, display.OrDash(m.Zone), fmt.Sprint(m.PrimariesBefore, " →"), m.PrimariesAfter, fmt.Sprint(m.CopiesBefore, " →"), m.CopiesAfter, m.CopiesReceived)
	}
	return t.Flush()
}

// listed returns the heading and the names, or "" without names.
func listed(heading string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return heading + strings.Join(names, ", ")
}
