package main

import (
	"context"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/transfer"
)

func exportCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("export")
	var conn remote.Flags
	conn.Define(flags)
	app := flags.String("app", "", "`APP` is the application to export (default all)")
	return &ffcli.Command{
		Name:       "export",
		ShortUsage: "sessnode export [flags] FILE",
		ShortHelp:  "save all sessions to a file, as a backup or to migrate them",
		LongHelp: `The file contains every session and logout, encrypted with the cluster key, so keep that key. The cluster keeps serving
during the export. A session that changes meanwhile is saved as it was either before or after the change; later writes
are not in the file. With - as FILE, the export goes to standard output. Flags may also be given as SESSNODE_NODE and so
on.

The export replaces FILE only after it has been read back. The command keeps the earlier FILE as FILE.kept-N, and warns,
if the export lacks a quarter or more of that file's unexpired sessions, if it has fewer than half their number, or
if that file cannot be read with this key. For a backup, name the file: with '- > FILE', the shell empties it first.

If a member is unreachable and may hold other sessions, the command writes FILE.partial instead, and exits with 4. If
-app names an application without sessions, it writes no file, and exits with 6.

EXAMPLES
  sessnode export -key-file cluster.key sessions.export
  sessnode export -key-file old.key -node 10.0.0.1 - | sessnode import -from-key-file old.key -key-file new.key -node 10.1.0.1 -`,
		FlagSet: flags,
		Options: []ff.Option{cli.FromEnvironment()},
		Exec: func(ctx context.Context, args []string) error {
			if len(args) != 1 {
				return exit.Usagef("name the file to write, or - for standard output")
			}
			return transfer.Export(ctx, std, conn, *app, args[0])
		},
	}
}
