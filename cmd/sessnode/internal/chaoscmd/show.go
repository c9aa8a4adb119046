package chaoscmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/chaos"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
)

func chaosShowCommand(std *display.Streams) *ffcli.Command {
	c := newLabCommand("show", "sessnode chaos show [-json|-env] [-lab NAME]", "show the nodes and active faults of a lab")
	asJSON := c.flags.Bool("json", false, "print JSON")
	asEnv := c.flags.Bool("env", false, "print shell variables that make 'sessnode status' and other commands use this lab")
	return c.command(`STATE lists the members that each node sees. BIT counts the packets that a fault has dropped or delayed. "sessnode
chaos status" is the same command.

EXAMPLE
  sessnode chaos show
  eval "$(sessnode chaos show -env)" && sessnode status -node $NODE_A`,
		cli.WithoutArguments(func(ctx context.Context) error {
			a, err := callLab(ctx, std, c.lab, chaos.Order{Do: chaos.Show})
			switch {
			case err != nil:
				return err
			case a.Lab == nil:
				return fmt.Errorf("the lab's response is empty: it may run another version of sessnode")
			case *asJSON:
				return display.PrintJSON(std.Out, a.Lab)
			case *asEnv:
				return printEnv(std.Out, a.Lab)
			}
			return printLab(std.Out, a.Lab)
		}))
}

// printLab prints the nodes and faults of a lab as text.
func printLab(w io.Writer, s *chaos.Shown) error {
	fmt.Fprintf(w, "lab %s, network %q, key in %s\n\n", s.Name, s.Network, display.Escape(s.KeyFile))
	if err := printNodes(w, s); err != nil {
		return err
	}
	fmt.Fprintln(w)
	t := display.NewTable(w)
	if len(s.Faults) > 0 {
		t.Row("FAULT", "FOR", "BIT")
	}
	for _, f := range s.Faults {
		bit := "-"
		if len(f.Links) > 0 {
			bit = display.Count(f.Packets, "packet")
		}
		t.Row(f.Text, time.Since(f.Since).Round(time.Second), bit)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	switch {
	case len(s.Faults) > 0 && s.Lacking != "":
		fmt.Fprintf(w, "\nnot one cluster: %s\n", s.Lacking)
	case s.Lacking != "":
		fmt.Fprintf(w, "no fault holds; not one cluster yet: %s\n", s.Lacking)
	case len(s.Faults) == 0:
		fmt.Fprintln(w, "no fault holds; the nodes are one cluster with all copies")
	}
	return nil
}

// printEnv prints shell assignments: the settings with which other commands reach the lab, and the address of each node.
func printEnv(w io.Writer, s *chaos.Shown) error {
	fmt.Fprintf(w, "export SESSNODE_NODE=%s SESSNODE_KEY_FILE=%s\n", shellQuoted(strings.Join(s.Addresses(), ",")), shellQuoted(s.KeyFile))
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if _, err := fmt.Fprintf(w, "NODE_%s=%s\n", strings.ToUpper(n.Short), shellQuoted(n.Address)); err != nil {
			return err
		}
	}
	return nil
}

// shellQuoted quotes text for a shell.
func shellQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
