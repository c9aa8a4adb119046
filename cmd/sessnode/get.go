package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/report"
	"github.com/sessnode/sessnode/internal/text/redact"
)

func getCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("get")
	var where lookupFlags
	where.define(flags)
	where.defineSession(flags)
	asJSON := flags.Bool("json", false, "print JSON")
	wholeIDs := flags.Bool("whole-ids", false, "show the session's whole id and key, which open it")
	whole := flags.Bool("whole", false, "show whole values, attribute names and Redis sets, which may open other sessions; implies -whole-ids")
	return &ffcli.Command{
		Name:       "get",
		ShortUsage: "sessnode get [flags] SESSION",
		ShortHelp:  "show a session: its attributes, its age, and the nodes that hold it",
		LongHelp: sessionHelp + `

For a session that has ended, the command says when and why, and exits with 6.
Reading does not reset the idle timeout. Flags may also be given as SESSNODE_NODE and so on.

EXAMPLES
  sessnode get xN4qEw.0ZbD1Xb6aLhYwYBv0xXQhQ
  sessnode get 'PHPSESSID=0a1b2c3d4e5f60718293a4b5c6d7e8f9'
  sessnode get -app shop -db 1 basket`,
		FlagSet: flags,
		Options: []ff.Option{cli.FromEnvironment()},
		Exec: func(ctx context.Context, args []string) error {
			text, err := cli.SessionID(ctx, std, args)
			if err != nil {
				return err
			}
			view, err := lookUp(ctx, std, &where, text, *whole, *whole || *wholeIDs)
			if err != nil {
				return err
			}
			return display.Print(std.Out, view, *asJSON, report.PrintSession)
		},
	}
}

// lookUp finds a session and the nodes that hold it.
func lookUp(ctx context.Context, std *display.Streams, where *lookupFlags, text string, whole, wholeIDs bool) (report.Session, error) {
	started := time.Now()
	c, finder, err := where.dial(ctx, std)
	if err != nil {
		return report.Session{}, err
	}
	defer c.Close()
	done := std.Waiting("asking " + where.conn.Nodes)
	found, err := finder.Find(ctx, text)
	done()
	if err != nil {
		return report.Session{}, err
	}
	if len(found.Live)+len(found.Ended) == 0 {
		return report.Session{}, finder.WhyMissing(ctx, found)
	}
	m, err := found.One()
	if err != nil {
		return report.Session{}, err
	}
	if len(found.Live) > 1 {
		fmt.Fprintln(std.Err, "sessnode get:", display.ErrorLine(found.Ambiguous()))
	}
	if m.Err != nil {
		return report.Session{}, finder.WhyEnded(ctx, m)
	}
	location, err := c.Locate(ctx, m.Key.ID)
	if err != nil {
		return report.Session{}, err
	}
	valueLen := report.ValueLenShown
	if whole {
		valueLen = -1
	}
	now, _ := c.Time()
	view := report.SessionOf(m.Session, location, now, time.Since(started), valueLen)
	if isName := strings.Contains(text, redact.Ellipsis) || strings.Contains(text, "..."); isName && !wholeIDs { // any other text opens the session
		view.ShortenID()
	}
	if wholeIDs {
		view.ShowID()
	}
	return view, nil
}
