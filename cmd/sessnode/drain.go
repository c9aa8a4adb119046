package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/report"
	"github.com/sessnode/sessnode/node"
)

// drainTimeout is the default of -deadline.
const drainTimeout = 5 * time.Minute

func drainCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("drain")
	var conn remote.Flags
	conn.Define(flags)
	flags.Lookup("node").Usage = "`ADDRESS` of the node to drain"
	var deadline time.Duration
	flagvalue.DefineDuration(flags, &deadline, "deadline", drainTimeout, "how long to wait until the node has left; the node continues to drain after that")
	asJSON := flags.Bool("json", false, "print JSON")
	return &ffcli.Command{
		Name:       "drain",
		ShortUsage: "sessnode drain [-node ADDRESS] [flags]",
		ShortHelp:  "remove a node gracefully, after it hands off its slots",
		LongHelp: `The node keeps serving each slot until it has handed it off. Then it leaves the cluster, its process ends, and this
command says what became of its sessions.

A node leaves even if no member can take over: it is the last one, or the others are draining or unreachable. This
command then exits with 1 if sessions are lost, may be lost, or are only on the node's disk while other members may be
running. It exits with 0 if the whole cluster has stopped and the disk has the sessions. It exits with 4 if it cannot
tell, because the node stopped answering before it had reported.

After -deadline, this command exits with 4 while the node continues to drain. Run the command again to watch, or stop
the process so that backups take over the remaining slots. A drain cannot be cancelled: restart the node after it has
left. Flags may also be given as SESSNODE_NODE and so on.

EXAMPLE
  sessnode drain -node 10.0.0.2:7946 -key-file cluster.key`,
		FlagSet: flags,
		Options: []ff.Option{cli.FromEnvironment()},
		Exec: cli.WithoutArguments(func(ctx context.Context) error {
			if conn.OnlyNode() == "" {
				return exit.Usagef("-node %q: name the one node to drain", conn.Nodes)
			}
			return runDrain(ctx, std, conn, deadline, *asJSON)
		}),
	}
}

// drained is what `sessnode drain -json` prints.
type drained struct {
	Node string `json:"node"`
	Left bool   `json:"left"` // it is known to have left the cluster
	// Sessions is what became of its sessions: a value of node.Departure.Outcome, or sessionsDraining.
	Sessions         string   `json:"sessions"`
	StrandedSessions int      `json:"stranded_sessions,omitempty"` // No member took these over.
	Unreachable      []string `json:"unreachable,omitempty"`
	SlotsLeft        int      `json:"slots_left"` // These slots were not handed over.
	Waiting          string   `json:"waiting,omitempty"`
	Seconds          float64  `json:"seconds"` // duration of the command
}

// sessionsDraining is drained.Sessions of a node that was still draining when the command ended.
const sessionsDraining = "draining"

// runDrain tells a node to drain and waits until it has left.
func runDrain(ctx context.Context, std *display.Streams, conn remote.Flags, deadline time.Duration, asJSON bool) error {
	d, err := beginDrain(ctx, std, conn)
	if err != nil {
		return err
	}
	defer d.close()
	ctx, cancel := context.WithTimeoutCause(ctx, deadline, exit.ErrNotInTime)
	defer cancel()
	err = d.wait(ctx, drainProgress(std, d.status))
	switch inTime := !errors.Is(context.Cause(ctx), exit.ErrNotInTime); {
	case err == nil && !d.hasLeftUnreported && d.departure.Err() != nil:
		err = exit.Explain(d.departure.Err(), "%s has left, but %s", d.status.Node, d.departure)
	case err == nil || inTime:
	case d.isDraining():
		err = exit.Explain(err, "%s has not left within %v: %s left%s: it is still draining; run the command again to watch",
			d.status.Node, deadline, display.Count(slotsLeft(d.status), "slot"), report.WaitingFor(d.status.Progress.Waiting))
	default:
		err = d.cannotTell("did not answer within " + deadline.String())
	}
	if asJSON {
		return errors.Join(err, display.PrintJSON(std.Out, d.result()))
	}
	if err != nil {
		return err
	}
	switch took := time.Since(d.began).Round(100 * time.Millisecond); {
	case d.hasLeftUnreported:
		_, err = fmt.Fprintf(std.Out, "%s has left, after %v; its release does not report what became of its sessions, "+
			"so check 'sessnode status' of another member\n", d.status.Node, took)
	case d.departure.Outcome() == node.SessionsHandedOver:
		_, err = fmt.Fprintf(std.Out, "%s has handed over everything and left, after %v\n", d.status.Node, took)
	default:
		_, err = fmt.Fprintf(std.Out, "%s has left, after %v: %s\n", d.status.Node, took, d.departure)
	}
	return err
}

// result is what is known when the command ends.
func (d *drain) result() drained {
	r := drained{
		Node: d.status.Node, Left: d.departure.Left || d.hasLeftUnreported, Sessions: d.departure.Outcome(),
		StrandedSessions: d.departure.StrandedSessions, Unreachable: d.departure.Unreachable,
		SlotsLeft: d.departure.StrandedSlots + d.departure.ReplicatedSlots, Seconds: time.Since(d.began).Seconds(),
	}
	if !d.departure.Left {
		r.SlotsLeft, r.Waiting = slotsLeft(d.status), d.status.Progress.Waiting
	}
	if d.isDraining() {
		r.Sessions = sessionsDraining
	}
	return r
}

// slotsLeft is the number of slots that a draining node has yet to hand over.
func slotsLeft(s node.Status) int { return max(s.Held.Primary+s.Held.Backup, s.Progress.Left) }

// drainView shows the progress of draining: a bar on a terminal, otherwise at most one line per second, when something
// changed.
type drainView struct {
	display.Line
	total   int // slots when draining began
	last    string
	printed time.Duration
}

func drainProgress(std *display.Streams, s node.Status) *drainView {
	return &drainView{Line: std.Counter("", max(slotsLeft(s), 1)), total: slotsLeft(s)}
}

// show updates the view; after is the time since draining began.
func (v *drainView) show(s node.Status, after time.Duration) {
	left := slotsLeft(s)
	v.total = max(v.total, left)
	text := fmt.Sprintf("draining %s: %s left, %s on the way%s", s.Node, display.Count(left, "slot"),
		display.Size(s.Progress.LeftBytes), report.WaitingFor(s.Progress.Waiting))
	if v.Bar != nil {
		v.Bar.ChangeMax(max(v.total, 1))
		v.Bar.Describe(text)
		_ = v.Bar.Set(v.total - left) // terminal errors do not matter
		return
	}
	if text == v.last || v.last != "" && after-v.printed < time.Second {
		return
	}
	v.last, v.printed = text, after
	fmt.Fprintln(v.Out, text+report.Estimate(v.total, left, after))
}
