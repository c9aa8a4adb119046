package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/node"
)

func conflictsCommand(std *display.Streams) *ffcli.Command {
	return remote.Command(&ffcli.Command{
		Name:       "conflicts",
		ShortUsage: "sessnode conflicts [flags]",
		ShortHelp:  "list acknowledged writes that were discarded after a network partition",
		LongHelp: `If both sides of a network partition wrote the same attribute, the later write wins when the partition heals. A logout
on either side ends the session. Each member lists the last 1,000 writes that it has discarded since it started, and
keeps the lists of members that left gracefully. The list of a killed node is lost, but its log has the conflicts. Flags
may also be given as SESSNODE_NODE and so on.

EXAMPLE
  sessnode conflicts -node 10.0.0.1:7946 -key-file cluster.key`,
		FlagSet: cli.NewFlags("conflicts"),
	}, func(ctx context.Context, conn remote.Flags, asJSON bool) error {
		all, err := remote.Survey(ctx, std, conn, remote.Query[node.Conflicts]("conflicts", ""))
		if err != nil {
			return err
		}
		r := conflictReportOf(remote.Values(all))
		r.Silent = append(r.Silent, remote.Silent(all)...)
		if asJSON {
			err = display.PrintJSON(std.Out, r)
		} else if r.Total > 0 || len(r.Silent) == 0 { // a silent member may know of some
			err = printConflicts(std.Out, r)
		}
		return cmp.Or(err, remote.SilentError(r.Silent))
	})
}

// conflictReport is what `sessnode conflicts -json` prints.
type conflictReport struct {
	Total     uint64         `json:"total"`  // sum over all members that answered, each since its start
	Silent    []string       `json:"silent"` // members that did not answer
	Conflicts []conflictView `json:"conflicts"`
}

// conflictView is one conflict, with the node that found it.
type conflictView struct {
	Node string `json:"node"`
	node.ConflictStatus
}

// conflictReportOf merges the lists of all members, ordered by time.
func conflictReportOf(lists []node.Conflicts) conflictReport {
	r := conflictReport{Silent: []string{}, Conflicts: []conflictView{}}
	for _, l := range lists {
		r.Total += l.Total
		for _, c := range l.Kept {
			r.Conflicts = append(r.Conflicts, conflictView{l.Node, c})
		}
	}
	slices.SortStableFunc(r.Conflicts, func(a, b conflictView) int { return a.Found.Compare(b.Found) })
	return r
}

// printConflicts prints a report as a table.
func printConflicts(w io.Writer, r conflictReport) error {
	if r.Total == 0 {
		_, err := fmt.Fprintln(w, "no write was given up")
		return err
	}
	t := display.NewTable(w)
	t.Row("WHEN", "NODE", "SLOT", "SESSION", "ATTRIBUTE", "LOST, WRITTEN", "KEPT, WRITTEN", "WHY")
	for _, c := range r.Conflicts {
		attribute := "-"
		if c.Attribute != "" {
			attribute = strconv.Quote(c.Attribute)
		}
		t.Row(c.Found.Local().Format(time.DateTime), c.Node, c.Slot, c.App+"/"+cmp.Or(c.Name, c.Session), attribute,
			precise(c.LostWritten), precise(c.KeptWritten), c.Why)
	}
	more := ""
	if kept := uint64(len(r.Conflicts)); kept < r.Total {
		more = fmt.Sprintf("; the oldest %d are not kept", r.Total-kept)
	}
	t.Note("%d in all%s", r.Total, more)
	return t.Flush()
}

// precise formats a time with milliseconds, because writes on both sides of a network partition may be close together.
func precise(t time.Time) string { return t.Local().Format("2006-01-02 15:04:05.000") }
