package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"
	"github.com/schollz/progressbar/v3"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/report"
	"github.com/sessnode/sessnode/internal/sleep"
	"github.com/sessnode/sessnode/node"
	"github.com/sessnode/sessnode/replica"
)

// drainTimeout is the default of -deadline.
const drainTimeout = 5 * time.Minute

func drainCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("drain")
	var conn remote.Flags
	defineDrain(flags, &conn)
	var deadline time.Duration
	flagvalue.DefineDuration(flags, &deadline, "deadline", drainTimeout, "how long to wait until the node has left; the node continues to drain after that")
	asJSON := flags.Bool("json", false, "print JSON")
	return &ffcli.Command{
		Name:       "drain",
		ShortUsage: "sessnode drain [-node ADDRESS] [flags]",
		ShortHelp:  "remove a node gracefully, after it hands off its slots",
		LongHelp: `The node keeps serving each slot until it has handed it off. Then it leaves the cluster, and both its process and this
command exit with 0.

After -deadline, this command exits with 4 while the node continues to drain. Run the command again to watch, or stop
the process so that backups take over the remaining slots. A drain cannot be cancelled: restart the node after it has
left. Flags may also be given as SESSNODE_NODE and so on.

EXAMPLE
  sessnode drain -node 10.0.0.2:7946 -key-file cluster.key`,
		FlagSet: flags,
		Options: []ff.Option{cli.FromEnvironment()},
		Exec: func(ctx context.Context, args []string) error {
			if err := cli.NoArguments(args); err != nil {
				return err
			}
			if nodes := flagvalue.SplitList(conn.Nodes); len(nodes) != 1 {
				return exit.Usagef("-node %q: name the one node to drain", conn.Nodes)
			}
			return runDrain(ctx, std, conn, deadline, *asJSON)
		},
	}
}

func defineDrain(flags *flag.FlagSet, c *remote.Flags) {
	c.Define(flags)
	flags.Lookup("node").Usage = "`ADDRESS` of the node to drain"
}

// drained is what `sessnode drain -json` prints.
type drained struct {
	Node      string  `json:"node"`
	Left      bool    `json:"left"` // it has handed over all slots and left the cluster
	SlotsLeft int     `json:"slots_left"`
	Waiting   string  `json:"waiting,omitempty"`
	Seconds   float64 `json:"seconds"` // duration of the command
}

// runDrain tells a node to drain and waits until it has left.
func runDrain(ctx context.Context, std *display.Streams, conn remote.Flags, deadline time.Duration, asJSON bool) error {
	c, err := remote.Dial(ctx, std, conn)
	if err != nil {
		return err
	}
	defer c.Close()
	d := &drain{addr: conn.Nodes, conn: conn, client: c, began: time.Now()}
	defer d.close()
	asked := std.Waiting("asking " + d.addr + " and the other members")
	if d.status, err = remote.Ask[node.Status](ctx, c, d.addr, "status", ""); err == nil {
		err = d.findOthers(ctx)
	}
	if asked(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, deadline, exit.ErrNotInTime)
	defer cancel()
	err = d.wait(ctx, drainProgress(std, d.status))
	if errors.Is(err, exit.ErrNotInTime) {
		err = exit.Explain(err, "%s has not left within %v: %d slots left%s: it is still draining; run the command again to watch",
			d.status.Node, deadline, slotsLeft(d.status), report.WaitingFor(d.status.Progress.Waiting))
	}
	if asJSON {
		result := drained{Node: d.status.Node, Left: err == nil, Seconds: time.Since(d.began).Seconds()}
		if err != nil {
			result.SlotsLeft, result.Waiting = slotsLeft(d.status), d.status.Progress.Waiting
		}
		return errors.Join(err, display.PrintJSON(std.Out, result))
	}
	if err == nil {
		_, err = fmt.Fprintf(std.Out, "%s has handed over everything and left, after %v\n", d.status.Node, time.Since(d.began).Round(100*time.Millisecond))
	}
	return err
}

// drain is the state of draining one node.
type drain struct {
	addr   string
	conn   remote.Flags
	client *client.Client
	others *client.Client // connection to the other members; nil while none answers
	addrs  []string       // of the other members when draining began
	status node.Status    // last status of the node
	began  time.Time

	silentSince time.Time // time of the first unanswered poll in a row; zero if the last was answered
}

// failedAfter is how long a node must be silent, and missing for another member, before it counts as failed. A node that is overloaded
// or briefly partitioned returns sooner and continues to drain.
const failedAfter = 10 * time.Second

// findOthers connects to the other members, which know whether the node left or failed.
func (d *drain) findOthers(ctx context.Context) error {
	for _, m := range d.status.Members {
		if m.Boot != d.status.Boot {
			d.addrs = append(d.addrs, m.Address)
		}
	}
	return d.connectOthers(ctx)
}

// connectOthers connects to the other members if it is not connected yet. If none answers it returns nil, and the caller tries again
// later.
func (d *drain) connectOthers(ctx context.Context) error {
	if d.others != nil || len(d.addrs) == 0 {
		return nil
	}
	conn := d.conn
	conn.Nodes = strings.Join(d.addrs, ",")
	others, err := conn.Connect(ctx)
	switch {
	case err == nil:
		d.others = others
	case exit.Code(err) != exit.Network:
		return err
	}
	return nil
}

func (d *drain) close() {
	if d.others != nil {
		_ = d.others.Close() // nothing is in flight
	}
}

// wait returns nil when the node has left, and an error if it failed or ctx is done.
func (d *drain) wait(ctx context.Context, view *drainView) error {
	defer view.end()
	for {
		if left, err := d.poll(ctx); left || err != nil {
			return err
		}
		view.show(d.status, time.Since(d.began))
		if !sleep.For(ctx, remote.PollEvery) {
			return context.Cause(ctx)
		}
	}
}

// poll sends the drain command, which is idempotent, and reports whether the node has left. A node that leaves at once may
// do so before its answer is sent.
func (d *drain) poll(ctx context.Context) (left bool, err error) {
	pollCtx, cancel := context.WithTimeout(ctx, remote.PollTimeout)
	defer cancel()
	now, err := remote.Ask[node.Status](pollCtx, d.client, d.addr, "drain", "")
	switch {
	case ctx.Err() != nil:
		return false, context.Cause(ctx)
	case errors.Is(err, replica.ErrForbidden), errors.Is(err, replica.ErrBadRequest):
		return false, err
	case err != nil:
		if d.silentSince.IsZero() {
			d.silentSince = time.Now()
		}
		return d.hasLeft(ctx)
	case now.Boot != d.status.Boot:
		return true, nil // left, and restarted since
	case !now.Draining:
		return false, fmt.Errorf("%s runs an earlier version that cannot drain: stop its process instead", now.Node)
	}
	d.status, d.silentSince = now, time.Time{}
	return false, nil
}

// hasLeft asks the other members whether the node has left. Without other members, silence counts as having left.
func (d *drain) hasLeft(ctx context.Context) (bool, error) {
	if len(d.addrs) == 0 {
		return true, nil
	}
	if err := d.connectOthers(ctx); err != nil || d.others == nil {
		return false, err
	}
	heard := false
	for _, addr := range d.addrs {
		pollCtx, cancel := context.WithTimeout(ctx, remote.PollTimeout)
		s, err := remote.Ask[node.Status](pollCtx, d.others, addr, "status", "")
		cancel()
		if err != nil {
			continue // this member may have left too
		}
		heard = true
		if slices.ContainsFunc(s.Members, func(m node.MemberStatus) bool { return m.Boot == d.status.Boot }) {
			return false, nil
		}
		if slices.ContainsFunc(s.Missing, func(m node.MissingStatus) bool { return m.Name == d.status.Node }) {
			switch {
			case d.status.Draining && slotsLeft(d.status) == 0:
				return true, nil // its leave message may have been lost
			case time.Since(d.silentSince) < failedAfter:
				return false, nil
			}
			return false, fmt.Errorf("%s failed while draining, with %d slots left: 'sessnode status -node %s' shows whether any were lost",
				d.status.Node, slotsLeft(d.status), addr)
		}
	}
	return heard, nil
}

// slotsLeft is the number of slots that a draining node has yet to hand over.
func slotsLeft(s node.Status) int { return max(s.Held.Primary+s.Held.Backup, s.Progress.Left) }

// drainView shows the progress of draining: a bar on a terminal, otherwise at most one line per second, when something
// changed.
type drainView struct {
	out     io.Writer
	bar     *progressbar.ProgressBar // nil if the output is not a terminal
	total   int                      // slots when draining began
	last    string
	printed time.Duration
}

func drainProgress(std *display.Streams, s node.Status) *drainView {
	v := &drainView{out: std.Err, total: slotsLeft(s)}
	if display.IsTerminal(std.Err) {
		v.bar = progressbar.NewOptions(max(v.total, 1), progressbar.OptionSetWriter(std.Err),
			progressbar.OptionShowCount(), progressbar.OptionSetWidth(30), progressbar.OptionClearOnFinish())
	}
	return v
}

// show updates the view; after is the time since draining began.
func (v *drainView) show(s node.Status, after time.Duration) {
	left := slotsLeft(s)
	v.total = max(v.total, left)
	text := fmt.Sprintf("draining %s: %d slots left, %s on the way%s", s.Node, left, display.Size(s.Progress.LeftBytes), report.WaitingFor(s.Progress.Waiting))
	if v.bar != nil {
		v.bar.ChangeMax(max(v.total, 1))
		v.bar.Describe(text)
		_ = v.bar.Set(v.total - left) // terminal errors do not matter
		return
	}
	if text == v.last || v.last != "" && after-v.printed < time.Second {
		return
	}
	v.last, v.printed = text, after
	fmt.Fprintln(v.out, text+report.Estimate(v.total, left, after))
}

func (v *drainView) end() {
	if v.bar != nil {
		_ = v.bar.Finish() // terminal errors do not matter
	}
}
