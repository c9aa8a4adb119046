package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/report"
)

// temporaryRetention is short, so that the group of a killed command is gone after ten minutes.
const temporaryRetention = time.Minute

func eventsCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("events")
	var conn remote.Flags
	conn.Define(flags)
	conn.DefineApp(flags)
	var group client.GroupConfig
	flags.StringVar(&group.Name, "group", "", "`NAME` of a consumer group, which keeps its events between runs (default a temporary one)")
	flags.Var((*eventKinds)(&group.Kinds), "kinds", "`KINDS` of events, with commas: created, renewed, destroyed, expired (default all)")
	flags.BoolVar(&group.Contents, "contents", false, "add the last contents of sessions that end")
	flagvalue.DefineDuration(flags, &group.Retention, "retention", 0, "how long an event waits to be printed (default 24h with -group, else 1m)")
	flags.StringVar(&group.Pattern, "match", "", "only the events of Redis keys that match this `PATTERN`, as in KEYS (default all)")
	flags.IntVar(&group.Attempts, "attempts", 0, "give an event up after `N` deliveries to the group (default no limit)")
	wholeIDs := flags.Bool("whole-ids", false, "do not shorten ids and Redis keys, which may open sessions")
	deletes := flags.Bool("delete", false, "delete the group of -group with its events, and exit")
	return &ffcli.Command{
		Name:       "events",
		ShortUsage: "sessnode events [flags]",
		ShortHelp:  "print the events of an application's sessions as JSON lines",
		LongHelp: `It runs until it is interrupted or its output is closed. An event is acknowledged when its line has been written; it may
be printed twice, with the same id. Text that is not UTF-8 is printed as {"hex": "..."}.

With -group it is one of that group's consumers: the others do not get the events that it prints, and its -kinds, -contents,
-match, -attempts and -retention apply to all. To watch without disturbing them, leave -group out.
Flags may also be given as SESSNODE_NODE and so on.

EXAMPLES
  sessnode events -app shop
  sessnode events -app shop -group audit -kinds destroyed,expired -contents >> audit.jsonl
  sessnode events -app shop -group audit -delete`,
		FlagSet: flags,
		Options: []ff.Option{cli.FromEnvironment()},
		Exec: cli.WithoutArguments(func(ctx context.Context) error {
			isTemporary := group.Name == ""
			if isTemporary && *deletes {
				return exit.Usagef("name the group to delete with -group")
			}
			if isTemporary {
				group.Name, group.Retention = "temporary-"+strings.ToLower(rand.Text()[:12]), cmp.Or(group.Retention, temporaryRetention)
				group.Observer = true
			}
			if err := group.Validate(); err != nil {
				return err
			}
			c, err := remote.Dial(ctx, std, conn)
			if err != nil {
				return err
			}
			defer c.Close()
			if *deletes {
				return deleteNamedGroup(ctx, std, c, group.Name, conn.Timeout)
			}
			err = printEvents(ctx, std, c, group, *wholeIDs)
			if isTemporary { // On an unreachable member, the group expires by itself.
				if failed := deleteGroup(context.WithoutCancel(ctx), std, c, group.Name, conn.Timeout); !errors.Is(failed, client.ErrPartial) {
					err = cmp.Or(err, failed)
				}
			}
			return err
		}),
	}
}

// printEvents prints a group's events until ctx ends or a write fails. A closed pipe is no error.
func printEvents(ctx context.Context, std *display.Streams, c *client.Client, group client.GroupConfig, wholeIDs bool) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	group.Log = slog.New(slog.NewTextHandler(std.Err, nil))
	out := &lineWriter{w: std.Out, turn: make(chan struct{}, 1), failed: stop}
	joined := std.Waiting("joining group " + group.Name)
	sub, err := client.Subscribe(ctx, c, group, func(ctx context.Context, e *client.Event) error {
		line, err := report.EventLine(c.App(), e, wholeIDs)
		if err != nil {
			return err
		}
		return out.write(ctx, line)
	})
	joined()
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	if sub.IsNew() && !group.Observer {
		fmt.Fprintf(std.Err, "no trace of group %s was found, so it is taken to be new, without earlier events\n", group.Name)
	}
	fmt.Fprintf(std.Err, "listening to %s in group %s\n", display.Quote(c.App()), group.Name)
	if !wholeIDs {
		fmt.Fprintln(std.Err, "ids and Redis keys are shortened: add -whole-ids if a program needs them")
	}
	<-ctx.Done()
	err = sub.Close()
	if out.err != nil && !errors.Is(out.err, syscall.EPIPE) {
		return fmt.Errorf("write an event: %w", out.err)
	}
	return err
}

// lineWriter lets handlers write one after the other, and none after a write has failed.
type lineWriter struct {
	w      io.Writer
	turn   chan struct{} // capacity 1; full during a write, and after a failed one
	failed func()        // makes the command close the subscription
	err    error
}

func (l *lineWriter) write(ctx context.Context, line []byte) error {
	select {
	case l.turn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	_, l.err = l.w.Write(line)
	if l.err != nil {
		l.failed()
		<-ctx.Done() // the command reports the failure, not the subscription's log
		return ctx.Err()
	}
	<-l.turn
	return nil
}

func deleteGroup(ctx context.Context, std *display.Streams, store client.Store, name string, timeout time.Duration) error {
	defer std.Waiting("deleting group " + name)()
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(timeout, remote.TimeoutDefault))
	defer cancel()
	return client.DeleteGroup(ctx, store, "", name)
}

// eventKinds is the value of -kinds.
type eventKinds []client.EventKind

var kindsToChoose = eventKinds{client.EventCreated, client.EventRenewed, client.EventDestroyed, client.EventExpired}

// Set implements flag.Value.
func (k *eventKinds) Set(text string) error {
	for _, word := range flagvalue.SplitList(text) {
		i := slices.Index(k.Choices(), word)
		if i < 0 {
			return fmt.Errorf("%q is none of %s", word, strings.Join(k.Choices(), ", "))
		}
		*k = append(*k, kindsToChoose[i])
	}
	return nil
}

// String implements flag.Value.
func (k *eventKinds) String() string { return strings.Join(k.words(), ",") }

// Choices returns the words for completion.
func (*eventKinds) Choices() []string { return kindsToChoose.words() }

func (k *eventKinds) words() (words []string) {
	for _, kind := range *k {
		words = append(words, kind.String())
	}
	return words
}
