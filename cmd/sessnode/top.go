package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/node"
)

func topCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("top")
	watch := flags.Bool("watch", false, "refresh every second, in place on a terminal")
	most := flags.Int("n", 10, "`number` of sessions and of slots to show; at most 64 per node")
	return remote.Command(&ffcli.Command{
		Name:       "top",
		ShortUsage: "sessnode top [flags]",
		ShortHelp:  "show the hot sessions and slots: those with the most requests",
		LongHelp: `The command queries all members. Each counts the requests that it answered as primary in the last 10 to 20 seconds. The
counters use bounded memory, so they track only the busy sessions, and above 2,000 requests per second a node samples
one request in 16. A rate may be overestimated; AT LEAST is its lower bound, apart from the sampling error. Sessions are
shown by names that do not open them; 'sessnode get' and 'sessnode destroy' accept those. Requests for internal
records count only for their slots and the total. Flags may also be given as SESSNODE_NODE and so on.

EXAMPLE
  sessnode top -watch
  sessnode top -n 3 -json`,
		FlagSet: flags,
	}, func(ctx context.Context, conn remote.Flags, asJSON bool) error {
		switch {
		case *most < 1:
			return exit.Usagef("-n %d: choose 1 or more", *most)
		case *watch && asJSON:
			return errWatchJSON
		}
		c, err := remote.Dial(ctx, std, conn)
		if err != nil {
			return err
		}
		defer c.Close()
		if *watch {
			return std.Watch(ctx, func(ctx context.Context, w io.Writer) error {
				r, err := askTop(ctx, c, *most)
				return cmp.Or(err, printTop(w, r), remote.SilentError(r.Silent))
			})
		}
		asked := std.Waiting("asking all members")
		r, err := askTop(ctx, c, *most)
		asked()
		if err != nil {
			return err
		}
		return cmp.Or(display.Print(std.Out, r, asJSON, printTop), remote.SilentError(r.Silent))
	})
}

// topReport is what `sessnode top -json` prints.
type topReport struct {
	Requests float64       `json:"requests"` // per second, sum over the members that answered
	Silent   []string      `json:"silent"`   // members that did not answer
	Sessions []busySession `json:"sessions"` // busiest first
	Slots    []busySlot    `json:"slots"`
}

type busySession struct {
	Node string `json:"node"`
	node.TopSession
}

type busySlot struct {
	Node string `json:"node"`
	node.TopSlot
}

// askTop merges the lists of all members and keeps the busiest sessions and slots.
func askTop(ctx context.Context, c *client.Client, most int) (topReport, error) {
	all := remote.AskAll[node.Top](ctx, c, "top", "")
	if err := remote.PermanentError(all); err != nil {
		return topReport{}, err
	}
	r := topReport{Silent: append([]string{}, remote.Silent(all)...), Sessions: []busySession{}, Slots: []busySlot{}}
	for _, t := range remote.Values(all) {
		r.Requests += t.Requests
		for _, s := range t.Sessions {
			r.Sessions = append(r.Sessions, busySession{t.Node, s})
		}
		for _, s := range t.Slots {
			r.Slots = append(r.Slots, busySlot{t.Node, s})
		}
	}
	slices.SortStableFunc(r.Sessions, func(a, b busySession) int { return cmp.Compare(b.Rate, a.Rate) })
	slices.SortStableFunc(r.Slots, func(a, b busySlot) int { return cmp.Compare(b.Rate, a.Rate) })
	r.Sessions, r.Slots = r.Sessions[:min(most, len(r.Sessions))], r.Slots[:min(most, len(r.Slots))]
	return r, nil
}

// printTop prints a report as tables.
func printTop(w io.Writer, r topReport) error {
	fmt.Fprintf(w, "%.1f requests a second\n\n", r.Requests)
	t := display.NewTable(w)
	t.Row("SESSION", "APPLICATION", "SLOT", "NODE", "REQUESTS/S", "AT LEAST")
	for _, s := range r.Sessions {
		t.Row(s.Session, s.App, s.Slot, s.Node, oneDecimal(s.Rate), oneDecimal(s.Least))
	}
	t.Section("SLOT", "NODE", "REQUESTS/S")
	for _, s := range r.Slots {
		t.Row(s.Slot, s.Node, oneDecimal(s.Rate))
	}
	return t.Flush()
}

func oneDecimal(n float64) string { return strconv.FormatFloat(n, 'f', 1, 64) }
