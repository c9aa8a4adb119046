package main

import (
	"context"
	"fmt"
	"runtime"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/node"
)

func versionCommand(std *display.Streams) *ffcli.Command {
	return &ffcli.Command{
		Name:       "version",
		ShortUsage: "sessnode version",
		ShortHelp:  "print the version of this binary",
		LongHelp:   "EXAMPLE\n  sessnode version",
		FlagSet:    cli.NewFlags("version"),
		Exec: cli.WithoutArguments(func(context.Context) error {
			_, err := fmt.Fprintf(std.Out, "sessnode %s %s %s/%s\n", node.Version(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return err
		}),
	}
}
